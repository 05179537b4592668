---
__cni_manifests:
  network: "{{ cni_network }}"
  manifests: "{{ cni_manifests }}"
  pod_subnet: "{{ cni_pod_subnet }}"
  kubernetes_version: "{{ cni_kubernetes_version }}"
  node_address: "{{ cni_node_address | bool }}"
