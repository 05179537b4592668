---
- name: Wait until the API answers
  kubeadm.ha.cluster_health:
    endpoint: "{{ cluster_verify_endpoint }}"
    ready: false
    timeout_seconds: 30
  register: __cluster_verify_health

- name: Write the kubeconfig of the administrator
  ansible.builtin.import_tasks: _kubeconfigs.yml
  vars:
    __cluster_verify_with_users: false # their roles may come with a chart
  when: __cluster_verify_health is not failed
