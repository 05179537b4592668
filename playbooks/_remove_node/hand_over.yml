---
- name: Copy the backups that the cluster still needs to a host that stays
  hosts: remove_node_hand_over
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Install the encryption library
      kubeadm.ha.host_packages:
        name: python3-cryptography
      loop: ["{{ inventory_hostname }}", "{{ remove_node_made.heir }}"]
      delegate_to: "{{ item }}"
      when: remove_node_made.rollback_snapshots is truthy

    - name: Copy the snapshots for a rollback
      ansible.builtin.include_tasks: tasks/move_rollback_snapshot.yml
      loop: "{{ remove_node_made.rollback_snapshots }}"
      loop_control:
        loop_var: __path

    - name: Copy the newest local backup
      ansible.builtin.include_role:
        name: kubeadm.ha.snapshot
        tasks_from: hand_over
      vars:
        __snapshot_heir: "{{ remove_node_made.heir }}"
      when: remove_node_made.role == 'control plane'

- name: Move the virtual IP to a control plane that stays
  hosts: remove_node_reset # a single host, so an error ends the run
  gather_facts: false
  ignore_unreachable: true # then the address moves by itself
  tasks:
    - name: Hand over the virtual IP of kube-vip
      kubeadm.ha.kube_vip_handover:
      when: hostvars[groups.remove_node_api_host[0]].cluster_virtual_ip_provider | default('') == 'kube-vip'
