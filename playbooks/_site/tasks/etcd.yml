---
- name: Run the etcd member
  ansible.builtin.import_role:
    name: kubeadm.ha.etcd
  vars:
    etcd_authority: "{{ __site_plan.etcd.authority or '' }}"
    etcd_hosts: "{{ __site_plan.hosts }}"
    etcd_packages: [] # preflight has installed them
    etcd_initial_cluster: "{{ __site_plan.etcd.initial_cluster if __site_plan.hosts[inventory_hostname].action == 'start' else '' }}"
    etcd_endpoints: "{{ __site_plan.etcd.external.endpoints }}"
