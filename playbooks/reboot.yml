---
- name: Plan
  ansible.builtin.import_playbook: phases/open.yml
  vars:
    __operation: reboot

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
        owner: reboot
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
    - name: Drain and reboot the hosts
      ansible.builtin.import_tasks: tasks/drain.yml
      vars:
        __drain_work: reboot
        __drain: >-
          {{ dict(reboot_made, owner='reboot', healthy=reboot_made.nodes, seconds=reboot_drain_timeout_seconds | default(300)) }}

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
      kubeadm.ha.cluster_dns:
        nodes: "{{ reboot_made.nodes }}"
        after_drains: "{{ reboot_made.hosts is truthy }}"
      delegate_to: "{{ reboot_made.api_host }}"

    - name: Print a summary
      ansible.builtin.debug:
        msg: >-
          Rebooted: {{ (reboot_made.hosts | list)[:20] | join(', ') or 'no host' }}{{
          ' and %d more' | format(reboot_made.hosts | length - 20) if reboot_made.hosts | length > 20 else '' }}.
          {{ 'The cluster is as healthy as before.' if reboot_made.hosts }}

- name: Return the plan and the duration
  hosts: etcd:control_plane:workers:!cluster_dead
  gather_facts: false
  tasks:
    - name: Return them to AWX and other programs
      ansible.builtin.set_stats:
        data:
          reboot_result: "{{ reboot_made | combine({'seconds': now().strftime('%s') | int - reboot_made.began_at | int}) }}"
      run_once: true
      when: ansible_play_hosts == ansible_play_hosts_all

- name: Return the result
  ansible.builtin.import_playbook: phases/close.yml
