---
- name: Add the kube-vip pod
  ansible.builtin.import_role:
    name: kubeadm.ha.virtual_ip
    tasks_from: kube_vip
  vars:
    virtual_ip_address: "{{ cluster_plan_made.virtual_ip.address }}/{{ cluster_plan_made.virtual_ip.prefix_length }}"
    virtual_ip_hosts: "{{ cluster_plan_made.virtual_ip_hosts }}"
