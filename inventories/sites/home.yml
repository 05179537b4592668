---
# Three small machines at home, prepared for Longhorn and a NAS. Argo CD installs the rest. Addresses are examples.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_control_plane_endpoint: 192.0.2.10:6443
    cluster_virtual_ip: 192.0.2.10
    cluster_virtual_ip_provider: kube-vip
    cluster_network: cilium
    cluster_control_plane_schedulable: true
    cluster_certificate_renewal: Sun 04:00
    cluster_host_packages: [open-iscsi, nfs-common]
    cluster_host_services: [iscsid]
    cluster_kernel_modules: [iscsi_tcp]
    cluster_coredns:
      forwarders: [192.0.2.1] # the router
      zones:
        home.arpa: |
          hosts {
              192.0.2.30 nas.home.arpa
          }
    cluster_charts:
      - name: argocd
        namespace: argocd
        chart: argo-cd
        repository: https://argoproj.github.io/argo-helm
        version: 9.5.16
        once: true
    cluster_manifests:
      - name: root
        namespace: argocd
        once: true
        objects:
          - apiVersion: argoproj.io/v1alpha1
            kind: Application
            metadata: {name: root}
            spec:
              project: default
              source: {repoURL: "https://git.example.com/home.git", path: cluster, targetRevision: main}
              destination: {server: "https://kubernetes.default.svc", namespace: default}
              syncPolicy:
                automated: {selfHeal: true}
  children:
    control_plane:
      hosts:
        cp1: {ansible_host: 192.0.2.11}
        cp2: {ansible_host: 192.0.2.12}
        cp3: {ansible_host: 192.0.2.13}
