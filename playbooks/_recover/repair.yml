---
- name: Take hosts out of an etcd cluster that a restore has replaced
  hosts: recover_record
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Clear a host that has missed the restore, and record which cluster is the live one
      kubeadm.ha.internal.cluster_restore:
        step: "{{ 'clear' if 'recover_returned' in group_names else 'finish' }}"
        plan: "{{ recover_made.returned.plan }}"
        host: "{{ recover_made.returned.hosts[inventory_hostname] }}"

# The groups recover_open_snapshot, recover_restore, recover_rejoin and recover_kubelets restore etcd in place. That is
# only for control planes that cannot be built again: those of another tool, and those without the key of their CA.
- name: Decrypt the snapshot
  hosts: recover_open_snapshot
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  roles:
    - role: kubeadm.ha.open_snapshot
      open_snapshot_file: "{{ __snapshot_latest | default(recover_snapshot) }}"
      open_snapshot_private_key: "{{ __snapshot_key | default(recover_private_key | default('', true), true) }}"
      open_snapshot_cluster_id: "{{ recover_made.cluster_id }}"
      open_snapshot_dest: /var/backups/kubeadm.ha/recover.db
      vars:
        __open_snapshot_kept: false

- name: Check if etcd can be restored
  hosts: recover_restore
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Check the restore, and leave no decrypted snapshot after an error
      block:
        - name: Check the host and the data
          ansible.builtin.import_role:
            name: kubeadm.ha.etcd_restore
            tasks_from: verify
          vars: &restore
            etcd_restore_cluster_id: "{{ recover_made.cluster_id }}"
            __etcd_restore_replaces: "{{ (recover_confirm | default('', true) | string).partition('-')[2] }}"
            etcd_restore_source: "{{ recover_made.source }}"
            etcd_restore_snapshot: >-
              {{ '/var/backups/kubeadm.ha/recover.db' if inventory_hostname in groups.recover_open_snapshot | default([])
              else recover_snapshot | default('', true) }}
            etcd_restore_data_dir: "{{ recover_made.places[inventory_hostname].data_dir }}"
      rescue:
        - name: Delete the decrypted snapshot
          ansible.builtin.import_tasks: tasks/delete_decrypted_snapshot.yml

        - name: End the run with the error of the check
          ansible.builtin.fail:
            msg: "{{ ansible_failed_result.msg }}"

- name: Stop API servers that have old data
  hosts: recover_stop_api_server
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Stop the API server
      ansible.builtin.import_role:
        name: kubeadm.ha.etcd_restore
        tasks_from: stop
      vars:
        etcd_restore_cluster_id: "{{ recover_made.cluster_id }}"

- name: Remove lost etcd members
  hosts: recover_members
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Save the present state
      ansible.builtin.import_tasks: tasks/save_etcd.yml
      vars:
        __recover_needs_snapshot: true

    - name: Remove lost members, one after the other
      kubeadm.ha.etcd_member:
        id: "{{ item }}"
        state: absent
        least_voters: 1
        endpoints: ["{{ recover_made.places[inventory_hostname].client_url }}"]
      loop: "{{ recover_made.members }}"

- name: Restart the kubelets, which have cached objects of the API
  hosts: recover_kubelets
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Restart the kubelet
      ansible.builtin.import_role:
        name: kubeadm.ha.etcd_restore
        tasks_from: nodes

- name: Rename the data of the other members
  hosts: recover_rejoin
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Stop the member, and rename its data
      ansible.builtin.import_role:
        name: kubeadm.ha.etcd_restore
        tasks_from: others
      vars:
        etcd_restore_cluster_id: "{{ recover_made.cluster_id }}"
        etcd_restore_data_dir: "{{ recover_made.places[inventory_hostname].data_dir }}"

- name: Restore etcd
  hosts: recover_restore
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Restore etcd, and leave no decrypted snapshot
      block:
        - name: Restore etcd with a single member
          ansible.builtin.import_role:
            name: kubeadm.ha.etcd_restore
            tasks_from: begin
          vars: *restore
      always:
        - name: Delete the decrypted snapshot # a repeated run decrypts it again
          ansible.builtin.import_tasks: tasks/delete_decrypted_snapshot.yml

# With etcd on the same host, restoring or joining etcd also starts the API server.
- name: Start API servers on hosts without an etcd member
  hosts: recover_start_api_server
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Start the API server
      ansible.builtin.import_role:
        name: kubeadm.ha.etcd_restore
        tasks_from: start

- name: Rename the data of members that have lost their data
  hosts: recover_wipe
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Stop the etcd member, and rename its data
      kubeadm.ha.etcd_wipe:
        data_dir: "{{ recover_made.places[inventory_hostname].data_dir }}"
        cluster_id: "{{ recover_made.cluster_id }}"
        endpoints: "{{ recover_made.endpoints }}"

- name: Delete lost nodes
  hosts: recover_nodes
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Delete lost nodes
      kubeadm.ha.cluster_node:
        name: "{{ item }}"
        state: absent
      loop: "{{ recover_made.nodes }}"

- name: End API servers that would keep a starting kubelet from starting etcd
  hosts: recover_hung_api_server
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: End the API server, if neither etcd nor the kubelet runs
      kubeadm.ha.internal.hung_api_server:

- name: Give kubelets new certificates
  hosts: recover_kubelet_certificate
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Renew the kubelet's certificates through the API server
      ansible.builtin.import_tasks: ../_shared/tasks/renew_kubelet_certificate.yml
      vars:
        __kubelet_api_host: "{{ recover_made.api_host }}"
        __kubelet_days: 0
        __kubelet_other_ca: false

- name: Give pods addresses from the present range of their node
  hosts: recover_pod_range
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Restart the pods with a new bridge
      kubeadm.ha.pod_bridge:
        pod_range: "{{ recover_made.pod_ranges[inventory_hostname] }}"
        cri_socket: "{{ __cluster_plan_observation.cri_socket | default(omit, true) }}"

- name: Create missing ConfigMaps of kubeadm
  hosts: recover_config_maps
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  roles:
    - role: kubeadm.ha.control_plane_init
      control_plane_init_node_name: "{{ recover_made.config_maps.node_name }}"
      control_plane_init_address: "{{ recover_made.config_maps.address }}"
      control_plane_init_external_etcd: "{{ recover_made.config_maps.external_etcd }}"
      vars:
        __control_plane_init_phases: "{{ recover_made.config_maps.phases }}"
        __control_plane_init_additions: "{{ recover_made.config_maps.additions }}"

- name: Plan the rest of the repair
  hosts: control_plane:workers:load_balancers:etcd:!cluster_dead:!restore_hosts
  gather_facts: false
  vars_files: [../_shared/vars/living_hosts.yml]
  tasks:
    - name: Decide what each host needs
      ansible.builtin.import_tasks: ../_site/tasks/plan_again.yml
      vars:
        __site_mode: "{{ recover_made.site_mode }}"
