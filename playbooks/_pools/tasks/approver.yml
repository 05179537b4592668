---
- name: Run the approver if there are pools, or remove it
  kubeadm.ha.internal.pool_approver:
    programs: "{{ __pools_programs if __pools_exist | default(cluster_pools) | default({}, true) else {} }}"
  vars:
    __pools_programs:
      pool_approver.py: "{{ lookup('ansible.builtin.file', '../files/pool_approver.py', rstrip=false) }}"
      kubelet_approver.py: "{{ lookup('ansible.builtin.file', '../files/kubelet_approver.py', rstrip=false) }}"
  register: __pools_approver
  changed_when: __pools_approver is changed and __pools_only_compares is not defined
