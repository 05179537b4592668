---
# BEGIN constants: make generate writes this
cni_node_address: true
# END constants

cni_network: "{{ cluster_network | default('bridge', true) }}"
cni_manifests: "{{ cluster_network_manifests | default([], true) }}"
cni_kubernetes_version: "{{ cluster_kubernetes_version }}"
cni_node_name: "{{ inventory_hostname | lower }}"
cni_endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
cni_pod_subnet: "{{ cluster_pod_subnet | default('10.244.0.0/16', true) }}"
