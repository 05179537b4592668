---
- name: Go on only if etcd runs on all its hosts
  ansible.builtin.import_playbook: gate.yml

- name: Build the first control plane
  hosts: restore_first
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    __recover_host_plan: "{{ recover_made.restore.build.hosts[inventory_hostname] }}"
  tasks:
    - name: Add the kube-vip pod
      ansible.builtin.include_role:
        name: kubeadm.ha.virtual_ip
        tasks_from: kube_vip
      vars:
        virtual_ip_address: "{{ recover_made.restore.build.virtual_ip.address }}/{{ recover_made.restore.build.virtual_ip.prefix_length }}"
        virtual_ip_hosts: "{{ recover_made.restore.build.virtual_ip_hosts }}"
        virtual_ip_kubeconfig: "{{ recover_made.restore.build.virtual_ip.first_kubeconfig }}"
      when: "'plan_kube_vip' in __recover_host_plan.groups"

    - name: Encrypt the secret files of the inventory for this host
      kubeadm.ha.control_plane_files:
        state: sealed
        kept: "{{ recover_made.restore.build.security.kept }}"
      register: __site_files
      when: "'plan_files' in __recover_host_plan.groups"

    - name: Write the files of the control plane
      kubeadm.ha.control_plane_files:
        files: "{{ __site_files.files }}"
        envelope: "{{ __site_files.envelope | default(omit) }}"
      when: "'plan_files' in __recover_host_plan.groups"

    - name: Let kubeadm write certificates, manifests and its configuration
      ansible.builtin.import_role:
        name: kubeadm.ha.control_plane_init
      vars:
        control_plane_init_node_name: "{{ __recover_host_plan.node_name }}"
        control_plane_init_address: "{{ __recover_host_plan.address }}"
        control_plane_init_node_ip: "{{ __recover_host_plan.node_ip }}"
        control_plane_init_external_etcd: "{{ recover_made.restore.build.etcd.external }}"
        control_plane_init_skip_phases: "{{ recover_made.restore.init.skip_phases }}"
        control_plane_init_kube_proxy: "{{ recover_made.restore.init.kube_proxy }}"
        __control_plane_init_additions: "{{ recover_made.restore.init.additions }}"
        __control_plane_init_plan: "{{ __recover_host_plan }}"

- name: Connect the workers that still run
  hosts: restore_staying
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Restart the kubelet with the endpoint of the inventory
      kubeadm.ha.internal.cluster_restore:
        step: connect
        plan: "{{ recover_made.restore.plan }}"
        host: "{{ recover_made.restore.hosts[inventory_hostname] }}"
        etcd_id: "{{ hostvars[groups.restore_data[0]].__recover_prepared.etcd_id }}"

- name: Record that the restored cluster is the live one
  hosts: control_plane:etcd:&restore_hosts
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: End the operations that were running during the snapshot, and record the restore
      kubeadm.ha.internal.cluster_restore:
        step: finish
        plan: "{{ recover_made.restore.plan }}"
        host: "{{ recover_made.restore.hosts[inventory_hostname] }}"
        etcd_id: "{{ hostvars[groups.restore_data[0]].__recover_prepared.etcd_id }}"

# The API answers again, so the rest is planned like any other run of site.yml.
- name: Plan the rest of the restore
  hosts: restore_hosts
  gather_facts: false
  vars_files: [../_shared/vars/living_hosts.yml]
  tasks:
    - name: Decide what each host needs
      ansible.builtin.import_tasks: ../_site/tasks/plan_again.yml
      vars:
        __site_mode: restore_begun
