---
- name: Run etcd on its own hosts
  hosts: etcd:&plan_prepare:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Run etcd
      ansible.builtin.import_tasks: tasks/etcd.yml

- name: Create the etcd client certificate of the first control plane
  hosts: plan_etcd_client
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Request the etcd client certificate
      ansible.builtin.import_role:
        name: kubeadm.ha.etcd
        tasks_from: certificates
      vars:
        etcd_authority: "{{ __site_plan.etcd.authority or '' }}"
        etcd_hosts: "{{ __site_plan.hosts }}"
        etcd_packages: [] # preflight has installed them
        etcd_profiles: [apiserver-etcd-client]
