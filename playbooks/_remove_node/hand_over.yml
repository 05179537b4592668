---
- name: Copy the backups that the cluster still needs to a host that stays
  hosts: remove_node_hand_over
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    __heir: "{{ remove_node_made.heir }}"
  tasks:
    - name: Copy the snapshots for a rollback
      ansible.builtin.include_tasks: tasks/copy_backup.yml
      loop: "{{ remove_node_made.rollback_snapshots }}"
      loop_control:
        loop_var: __path
      vars:
        __backup: {kind: upgrade, name: "{{ __path }}"}

    - name: Find the local backups that can be read
      kubeadm.ha.internal.latest_snapshot:
        step: look
        src: ""
      register: __backups
      when: remove_node_made.role == 'control plane'

    - name: Copy the newest local backup
      ansible.builtin.include_tasks: tasks/copy_backup.yml
      vars:
        __backup: {kind: timer, name: "{{ __backups.local | last }}"}
      when: __backups.local | default([]) is truthy

- name: Move the virtual IP to a control plane that stays
  hosts: remove_node_reset # a single host, so an error ends the run
  gather_facts: false
  ignore_unreachable: true # then the address moves by itself
  tasks:
    - name: Hand over the virtual IP of kube-vip
      kubeadm.ha.kube_vip_handover:
      when: hostvars[groups.remove_node_api_host[0]].cluster_virtual_ip_provider | default('') == 'kube-vip'
