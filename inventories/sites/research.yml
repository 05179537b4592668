---
# A research cluster for many short jobs, with data on NFS and some workers with GPUs. Addresses are examples.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_load_balancer: local
    cluster_external_endpoint: k8s.example.com:6443
    cluster_network: calico
    cluster_calico_mode: vxlan
    cluster_certificate_renewal: Sun 04:00
    cluster_expose_metrics: true
    cluster_dns_cache: true
    cluster_coredns:
      forwarders: [192.0.2.53]
    cluster_charts:
      - name: gpu-operator
        namespace: gpu-operator
        namespace_labels: {pod-security.kubernetes.io/enforce: privileged}
        chart: gpu-operator
        repository: https://helm.ngc.nvidia.com/nvidia
        version: v25.10.1
  children:
    control_plane:
      hosts:
        cp1: {ansible_host: 192.0.2.11}
        cp2: {ansible_host: 192.0.2.12}
        cp3: {ansible_host: 192.0.2.13}
    workers:
      vars:
        cluster_host_packages: [nfs-common]
      hosts:
        w1: {ansible_host: 192.0.2.21}
        w2: {ansible_host: 192.0.2.22}
      children:
        gpu_workers:
          vars:
            cluster_node_kubelet_configuration:
              systemReserved: {memory: 2Gi}
            cluster_join_configuration:
              nodeRegistration:
                taints:
                  - {key: nvidia.com/gpu, effect: NoSchedule} # remove it when the driver is ready
          hosts:
            gpu1: {ansible_host: 192.0.2.31}
            gpu2: {ansible_host: 192.0.2.32}
