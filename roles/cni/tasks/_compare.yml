---
- name: Compare the objects of the pod network with the cluster
  kubeadm.ha.kubernetes_objects:
    packed_objects: "{{ query('kubeadm.ha.network_objects', **__cni_manifests) | to_json | b64encode }}"
  check_mode: true
  diff: false
  changed_when: false
  ignore_errors: true # the plan then has a step for them
  register: __cni_compared
