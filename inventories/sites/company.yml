---
# A company's virtual machines, with a cloud controller manager, the hardened profile, its own DNS and a Prometheus.
# Addresses and the chart are examples. Keep cloud_token in a file of ansible-vault.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_load_balancer: local
    cluster_external_endpoint: k8s.example.com:6443
    cluster_network: calico
    cluster_calico_mode: vxlan
    cluster_security_profile: hardened
    cluster_certificate_renewal: Tue 03:00
    cluster_expose_metrics: true
    cluster_sysctls: {net.core.somaxconn: 8192}
    cluster_coredns:
      forwarders: [192.0.2.53, 192.0.2.54]
      zones:
        corp.example.com: [198.51.100.53]
      replicas: 3
      resources:
        limits: {memory: 300Mi}
    cluster_init_configuration: &external
      nodeRegistration:
        kubeletExtraArgs: {cloud-provider: external}
    cluster_join_configuration: *external
    cluster_manifests:
      - name: cloud-login
        namespace: kube-system
        early: true
        objects:
          - apiVersion: v1
            kind: Secret
            metadata: {name: cloud}
            stringData: {token: "{{ cloud_token }}"}
    cluster_charts:
      - name: cloud-controller-manager
        namespace: kube-system
        early: true
        chart: cloud-controller-manager
        repository: https://charts.example.com
        version: 1.2.3
  children:
    control_plane:
      hosts:
        cp1: {ansible_host: 192.0.2.11}
        cp2: {ansible_host: 192.0.2.12}
        cp3: {ansible_host: 192.0.2.13}
    workers:
      hosts:
        w1: {ansible_host: 192.0.2.21}
        w2: {ansible_host: 192.0.2.22}
