---
- name: Refuse --limit
  hosts: "{{ (ansible_limit is defined) | ternary('all', 'localhost') }}"
  gather_facts: false
  tasks:
    - name: Refuse tags
      ansible.builtin.import_tasks: tasks/refuse_tags.yml
      tags: always

    - name: Fail if the run is limited, because the plan chooses the hosts
      ansible.builtin.fail:
        msg: >-
          cluster: --limit: found {{ ansible_limit }}, expected no limit [HostLeftOut].
          Set the host to remove with -e remove_node_name=NAME only.
      when: ansible_limit is defined
      run_once: true

- name: Plan the removal
  hosts: localhost
  gather_facts: false
  tasks:
    - name: List the control planes whose API server may be used
      kubeadm.ha.remove_node_plan:
        name: "{{ remove_node_name | default('') }}"
        least_voters: "{{ remove_node_least_voters | default(omit) }}"
        drain_timeout_seconds: "{{ remove_node_drain_timeout_seconds | default(omit) }}"
      register: remove_node_candidates

    - name: Check control planes until one answers that stays
      kubeadm.ha.node_info: &look
        endpoint: "{{ item.endpoint }}"
        local_proxy: "{{ item.local_proxy }}"
        version: "{{ item.version }}"
        external_etcd: "{{ item.external_etcd }}"
        rolling: "{{ remove_node_found is not defined }}" # only the first host has to show the workloads
        health: "{{ remove_node_found is not defined }}"
        node_name: "{{ item.node_name | default(omit) }}"
        address: "{{ item.address | default(omit) }}"
        etcd_data_dir: "{{ item.etcd_data_dir | default(omit) }}"
        etcd_client_port: "{{ item.etcd_client_port | default(omit) }}"
      loop: "{{ remove_node_candidates.look_at }}"
      loop_control:
        label: "{{ item.host }}"
        break_when:
          - remove_node_control_planes.api.answers | default(false)
          - remove_node_control_planes.node_name in remove_node_control_planes.api.nodes
          - remove_node_control_planes.node_name != remove_node_name | lower
      delegate_to: "{{ item.host }}"
      register: remove_node_control_planes
      ignore_unreachable: true # another control plane may answer
      # The same is true if a check fails.
      ignore_errors: true # noqa: ignore-errors

    - name: Find the host or node with this name
      kubeadm.ha.remove_node_plan:
        name: "{{ remove_node_name }}"
        least_voters: "{{ remove_node_least_voters | default(omit) }}"
        looks: "{{ remove_node_control_planes.results }}"
      register: remove_node_found

    - name: Check the hosts that the removal affects
      kubeadm.ha.node_info: *look
      loop: "{{ remove_node_found.look_at }}"
      loop_control:
        label: "{{ item.host }}"
      delegate_to: "{{ item.host }}"
      register: remove_node_looks
      ignore_unreachable: true # the plan reports hosts that do not answer
      # It also reports failed checks.
      ignore_errors: true # noqa: ignore-errors

    - name: Plan the steps
      kubeadm.ha.remove_node_plan:
        name: "{{ remove_node_name }}"
        least_voters: "{{ remove_node_least_voters | default(omit) }}"
        drain_timeout_seconds: "{{ remove_node_drain_timeout_seconds | default(omit) }}"
        looks: "{{ remove_node_control_planes.results + remove_node_looks.results }}"
        decide: true
      register: remove_node_planned

    - name: Add each host to the groups of its steps
      ansible.builtin.add_host:
        name: "{{ item.name }}"
        groups: "{{ item.groups }}"
        remove_node_made: "{{ remove_node_planned }}"
        remove_node_package_manager: "{{ item.package_manager }}"
      loop: "{{ remove_node_planned.hosts }}"
      loop_control:
        label: "{{ item.name }}"
      changed_when: false # only the inventory in memory changes

- name: Remove the control plane from the load balancers
  hosts: remove_node_load_balancers
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.load_balancer
      load_balancer_backends: "{{ remove_node_made.backends }}"
      load_balancer_package_manager: "{{ remove_node_package_manager }}"

- name: Drain the node
  hosts: remove_node_drain
  gather_facts: false
  tasks:
    - name: Drain the node, or restore the load balancers
      block:
        - name: List the workloads of its pods
          kubeadm.ha.cluster_health: &workloads
            endpoint: "{{ remove_node_made.endpoint }}"
            ready: false
            drains: ["{{ remove_node_made.node }}"]
          register: __remove_node_before

        - name: Evict its pods
          kubeadm.ha.node_drain:
            name: "{{ remove_node_made.node }}"
            timeout_seconds: "{{ remove_node_drain_timeout_seconds | default(omit) }}"
          register: remove_node_drained

        - name: Wait until the workloads of the evicted pods are available again
          kubeadm.ha.cluster_health:
            <<: *workloads
            workloads: "{{ __remove_node_before.workloads }}"
            ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
            timeout_seconds: "{{ remove_node_drain_timeout_seconds | default(300) }}"
          when: __remove_node_before.workloads is truthy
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
          when: remove_node_made.node | length > 0
          ignore_errors: true # noqa: ignore-errors - the load balancers are restored in any case

- &restore
  name: Restore the load balancers if the host stays
  hosts: remove_node_restore
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.load_balancer
      load_balancer_backends: "{{ remove_node_made.backends_before }}"
      load_balancer_package_manager: "{{ remove_node_package_manager }}"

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
      evicted: "{{ remove_node_drained.evicted | default([]) }}"
      unmanaged: "{{ remove_node_drained.unmanaged | default([]) }}"
      left: "{{ remove_node_drained.left | default([]) }}"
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
