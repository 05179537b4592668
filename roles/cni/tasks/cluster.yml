---
- name: Apply the objects of the pod network
  kubeadm.ha.kubernetes_objects:
    packed_objects: "{{ query('kubeadm.ha.network_objects', **__cni_manifests) | to_json | b64encode }}"
  when: cni_network != 'none'
