---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: remove_node
    __operation_plan: _remove_node/tasks/plan.yml

# First, because a run that is repeated may no longer contact the host.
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
      ansible.builtin.include_tasks: _remove_node/tasks/move_rollback_snapshot.yml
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

- name: Run the user's tasks before the drain
  hosts: remove_node_before_drain
  gather_facts: false
  tasks:
    - name: Run the hook
      ansible.builtin.include_tasks: _shared/tasks/hook.yml
      loop: [before_drain]
      loop_control:
        loop_var: __hook
      vars: &hook
        __hook_files: "{{ remove_node_made.hooks }}"
        hook_operation: remove_node
        hook_node: "{{ remove_node_made.node }}"
        hook_control_plane: "{{ groups.remove_node_api_host[0] }}"

- name: Remove the control plane from the load balancers
  hosts: remove_node_load_balancers
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Change only the list of servers
      ansible.builtin.import_role:
        name: kubeadm.ha.load_balancer
        tasks_from: _servers
      vars:
        __load_balancer_without: "{{ remove_node_made.backends_before.values() | difference(remove_node_made.backends.values()) }}"

- name: Drain the node
  hosts: remove_node_drain
  gather_facts: false
  tasks:
    - name: Drain the node, or restore the load balancers
      block:
        - name: Evict its pods
          ansible.builtin.import_tasks: _remove_node/tasks/drain_for_removal.yml
          vars:
            __drain:
              owner: remove_node
              api_host: "{{ inventory_hostname }}"
              names: "{{ {inventory_hostname: remove_node_made.node} }}"
              healthy: []
              seconds: "{{ remove_node_drain_timeout_seconds | default(300) }}"
      rescue: &rescue
        - name: Keep the error for the end of the run
          ansible.builtin.set_fact:
            remove_node_error: "{{ ansible_failed_result.msg }}"

        - name: Select the load balancers to restore
          ansible.builtin.add_host:
            name: "{{ item }}"
            groups: remove_node_restore
          loop: "{{ groups.remove_node_load_balancers | default([]) }}"
          changed_when: false # only the inventory in memory changes

        - name: Uncordon the node, unless it was cordoned before
          kubeadm.ha.node_drain:
            name: "{{ remove_node_made.node }}"
            state: schedulable
            owner: remove_node
          when: remove_node_made.node | length > 0
          ignore_errors: true # noqa: ignore-errors - the load balancers are restored in any case

- &restore
  name: Restore the load balancers if the host stays
  hosts: remove_node_restore
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Change only the list of servers
      ansible.builtin.import_role:
        name: kubeadm.ha.load_balancer
        tasks_from: _servers
      vars:
        __load_balancer_without: []

- &stop
  name: Stop if the host stays
  hosts: remove_node_drain:remove_node_member
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Report the error
      ansible.builtin.fail:
        msg: "{{ remove_node_error }}"
      when: remove_node_error is defined

- name: Update the etcd endpoints of API servers, one after the other
  hosts: remove_node_etcd_endpoints
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Use the endpoints of the remaining members
      kubeadm.ha.api_server_etcd:
        endpoints: "{{ remove_node_made.etcd_endpoints }}"

- name: Remove the etcd member
  hosts: remove_node_member
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Remove the member, or restore the node and the load balancers
      block:
        - name: Remove the member, if the others have a quorum
          kubeadm.ha.etcd_member:
            state: absent
            id: "{{ remove_node_made.etcd_member.id }}"
            endpoints: "{{ remove_node_made.etcd_member.endpoints | default(omit) }}"
            ca_file: "{{ remove_node_made.etcd_member.ca_file | default(omit) }}"
            cert_file: "{{ remove_node_made.etcd_member.cert_file | default(omit) }}"
            key_file: "{{ remove_node_made.etcd_member.key_file | default(omit) }}"
            least_voters: "{{ remove_node_least_voters | default(omit) }}"
            timeout_seconds: 120
      rescue: *rescue

- *restore

- *stop

- name: Reset the host
  hosts: remove_node_reset # a single host, so an error ends the run without any_errors_fatal, which would also end it below
  gather_facts: false
  ignore_unreachable: true # if the host fails now, the summary reports it
  roles:
    - role: kubeadm.ha.reset
      reset_cluster_id: "{{ remove_node_made.cluster_id }}"
      reset_load_balancer: "{{ remove_node_made.balances }}"

# The Node object still records the hook, so that the next run repeats it.
- name: Run the user's tasks after the host has left
  hosts: remove_node_after_node
  gather_facts: false
  tasks:
    - name: Run the hook
      ansible.builtin.include_tasks: _shared/tasks/hook.yml
      loop: [after_node]
      loop_control:
        loop_var: __hook
      vars: *hook

- name: Delete the node
  hosts: remove_node_delete
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Delete its Node object
      kubeadm.ha.cluster_node:
        name: "{{ remove_node_made.node }}"
        state: absent

- name: Verify the cluster
  hosts: remove_node_api_host
  gather_facts: false
  vars:
    remove_node_pods:
      evicted: "{{ __drain_done.evicted | default([]) }}"
      unmanaged: "{{ __drain_done.unmanaged | default([]) }}"
      left: "{{ __drain_done.left | default([]) }}"
    remove_node_reset_result: "{{ hostvars[remove_node_made.host].reset_made | default({}) }}"
  tasks:
    - name: Wait until the remaining nodes and members are healthy
      kubeadm.ha.cluster_health:
        endpoint: "{{ remove_node_made.endpoint }}"
        nodes: "{{ remove_node_made.nodes }}"
        members: "{{ remove_node_made.members }}"
        external_etcd: "{{ remove_node_made.external_etcd }}"
      register: remove_node_health
      failed_when: >-
        remove_node_health is failed or (not ansible_check_mode and (remove_node_made.node in remove_node_health.nodes
        or (cluster_etcd_endpoints | default([], true) is falsy
        and remove_node_made.node in remove_node_health.members | map(attribute='name'))))

    - name: Let the kubeconfigs name a control plane that stays
      ansible.builtin.include_role:
        name: kubeadm.ha.certificates
        tasks_from: kubeconfigs
      vars:
        __certificates_only_renew: true
      when: remove_node_made.role == 'control plane' and lookup('kubeadm.ha.endpoint', external=true) == ''

    - name: Return the result to AWX and other programs
      ansible.builtin.set_stats:
        data:
          remove_node_result: &result >-
            {{ remove_node_made | combine({'pods': remove_node_pods, 'reset': remove_node_reset_result.removed | default([])}) }}
          removal_made: *result # its name in release 0.1

    - name: Print the summary
      ansible.builtin.debug:
        msg: >-
          {{ remove_node_made.summary
          + remove_node_pods.left | map('regex_replace', '$', ': the node failed before this pod had stopped.') | list
          + remove_node_reset_result.left | default([])
          + (remove_node_reset_result is unreachable) | ternary([remove_node_made.host ~ ': not reset, because it no longer answers.'], []) }}

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
