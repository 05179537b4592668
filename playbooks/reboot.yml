---
- name: Refuse an inventory with other groups
  ansible.builtin.import_playbook: phases/no_hosts.yml

- name: Plan
  hosts: etcd:control_plane:workers
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  vars:
    cluster_plan_control_plane: "{{ groups.control_plane | default([]) }}"
    cluster_plan_workers: "{{ groups.workers | default([]) }}"
    cluster_plan_load_balancers: "{{ groups.load_balancers | default([]) }}"
    cluster_plan_etcd: "{{ groups.etcd | default([]) }}"
  tasks:
    - name: Refuse tags
      ansible.builtin.import_tasks: tasks/refuse_tags.yml
      tags: always

    - name: Look at every host
      ansible.builtin.import_role:
        name: kubeadm.ha.cluster_plan
        tasks_from: look
        rolespec_validate: false # it would run on each host before the variables are checked

    - name: Plan the reboots
      ansible.builtin.import_role:
        name: kubeadm.ha.reboot
      vars:
        reboot_control_plane: "{{ cluster_plan_control_plane }}"
        reboot_workers: "{{ cluster_plan_workers }}"
        reboot_load_balancers: "{{ cluster_plan_load_balancers }}"
        reboot_etcd: "{{ cluster_plan_etcd }}"
        reboot_observation: __cluster_plan_observation
        reboot_outside: "{{ __cluster_plan_outside.results }}"

    - name: End a run in check mode
      when: ansible_check_mode # then no other play has a host
      block:
        - &result
          name: Return the plan and the duration to AWX and other programs
          ansible.builtin.set_stats:
            data:
              reboot_result: "{{ reboot_made | combine({'seconds': now().strftime('%s') | int - reboot_made.began_at | int}) }}"
          run_once: true

# The pods of the next drained node may need these nodes.
- name: Uncordon nodes that an interrupted run left cordoned
  hosts: reboot_end
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Wait until the rebooted hosts are healthy
      kubeadm.ha.cluster_health: &health
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
        nodes: "{{ reboot_made.nodes }}"
        members: "{{ reboot_made.members }}"
        external_etcd: "{{ reboot_made.external_etcd }}"
        timeout_seconds: 300
      delegate_to: "{{ reboot_made.api_host }}"
      when: reboot_made.cordoned | length > 0

    - name: Uncordon the node
      kubeadm.ha.node_drain:
        name: "{{ item }}"
        state: schedulable
      loop: "{{ reboot_made.cordoned }}"
      delegate_to: "{{ reboot_made.api_host }}"

- name: Reboot etcd hosts and control planes, one at a time
  hosts: reboot_one_by_one
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  order: sorted # after an interruption, the next run continues with the same host
  serial: 1
  max_fail_percentage: 0
  tasks: &host
    - name: Wait until everything is healthy that was healthy before
      kubeadm.ha.cluster_health:
        <<: *health
        leaders: true # the last host may have had them
        drains: "{{ ansible_play_batch | select('in', reboot_made.names) | map('extract', reboot_made.names) | list }}"
      delegate_to: "{{ reboot_made.api_host }}"
      run_once: true
      register: __reboot_before

    - name: Let cluster DNS survive the drain
      kubeadm.ha.cluster_dns: &dns
        nodes: "{{ reboot_made.nodes }}"
        after_drains: "{{ reboot_made.hosts is truthy }}"
      delegate_to: "{{ reboot_made.api_host }}"
      run_once: true

    - name: Reboot the host, and uncordon its node in any case
      block:
        - name: Drain the node
          kubeadm.ha.node_drain:
            name: "{{ reboot_made.names[inventory_hostname] }}"
            timeout_seconds: "{{ reboot_drain_timeout_seconds | default(omit) }}"
          delegate_to: "{{ reboot_made.api_host }}"
          when: inventory_hostname in reboot_made.names

        - name: Update and reboot the host
          ansible.builtin.import_role:
            name: kubeadm.ha.reboot
            tasks_from: host

        - name: Wait until the node is Ready again
          kubeadm.ha.node_ready:
            endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
          when: reboot_made.names[inventory_hostname] | default('') in reboot_made.nodes
      always:
        - name: Uncordon the node, unless it was cordoned before
          kubeadm.ha.node_drain:
            name: "{{ reboot_made.names[inventory_hostname] }}"
            state: schedulable
          delegate_to: "{{ reboot_made.api_host }}"
          when: inventory_hostname in reboot_made.names

    - name: Wait until the workloads of the evicted pods are available again
      kubeadm.ha.cluster_health:
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
        workloads: "{{ __reboot_before.workloads }}"
        ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
        timeout_seconds: "{{ reboot_drain_timeout_seconds | default(300) }}"
      delegate_to: "{{ reboot_made.api_host }}"
      run_once: true
      when: __reboot_before.workloads is truthy

- name: Reboot the workers in batches
  hosts: reboot_workers
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  order: sorted
  serial: "{{ (groups.reboot_workers | default([]) | map('extract', hostvars, 'reboot_made') | first | default({'batch': 1})).batch }}"
  any_errors_fatal: true
  tasks: *host

- name: Verify
  hosts: reboot_end
  gather_facts: false
  tasks:
    - name: Wait until everything is healthy that was healthy before
      kubeadm.ha.cluster_health: *health
      delegate_to: "{{ reboot_made.api_host }}"

    - name: Spread cluster DNS over several nodes
      kubeadm.ha.cluster_dns: *dns
      delegate_to: "{{ reboot_made.api_host }}"

    - name: Print a summary
      ansible.builtin.debug:
        msg: >-
          Rebooted: {{ (reboot_made.hosts | list)[:20] | join(', ') or 'no host' }}{{
          ' and %d more' | format(reboot_made.hosts | length - 20) if reboot_made.hosts | length > 20 else '' }}.
          {{ 'The cluster is as healthy as before.' if reboot_made.hosts }}

    - *result
