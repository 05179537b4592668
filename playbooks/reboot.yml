---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: reboot
    __operation_plan: _reboot/tasks/plan.yml

- name: Wait for the hosts of an interrupted run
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

- name: Finish what an earlier run has begun
  ansible.builtin.import_playbook: _shared/resume.yml
  vars:
    __resume_plan: "{{ reboot_made }}"

- name: Let the next run find the hosts that this one leaves
  hosts: reboot_postponed
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Create a file that the reboot deletes
      ansible.builtin.file:
        path: /run/kubeadm.ha-reboot
        state: touch
        mode: "0644"

- name: Reboot etcd hosts and control planes, one at a time
  hosts: "{{ lookup('kubeadm.ha.operation', turns='servers') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks: &host
    - name: Drain and reboot the hosts
      ansible.builtin.import_tasks: _reboot/tasks/drain_and_reboot.yml
      vars:
        __drain: >-
          {{ dict(reboot_made, owner='reboot', healthy=reboot_made.nodes, seconds=reboot_drain_timeout_seconds | default(300)) }}

- name: Reboot the workers in batches
  hosts: "{{ lookup('kubeadm.ha.operation', turns='workers') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  serial: "{{ lookup('kubeadm.ha.operation', turns='sizes') }}"
  any_errors_fatal: true
  tasks: *host

- name: Reboot the load balancers, one at a time, the holder of the virtual IP last
  hosts: "{{ lookup('kubeadm.ha.operation', turns='load_balancers') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: End a run that has lost a host or its lease
      kubeadm.ha.internal.operation:
        step: gate

    - name: Wait until the endpoint and the cluster are healthy
      kubeadm.ha.cluster_health: *health
      delegate_to: "{{ reboot_made.api_host }}"

    - name: Reboot the host
      ansible.builtin.import_tasks: _reboot/tasks/reboot_node.yml

- name: Verify
  hosts: reboot_end
  gather_facts: false
  tasks:
    - name: Wait until everything is healthy that was healthy before
      kubeadm.ha.cluster_health:
        <<: *health
        leaders: "{{ reboot_made.turns.servers is truthy }}" # the last host may have had them
      delegate_to: "{{ reboot_made.api_host }}"
      when: reboot_made.hosts is truthy or reboot_made.turns.resumed is truthy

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
          {{ 'The cluster is as healthy as before.' if reboot_made.hosts }}{{
          ' Hosts that are left for the next run: %d.' | format(reboot_made.turns.later | length) if reboot_made.turns.later else '' }}

- name: Return the plan and the duration
  hosts: "{{ lookup('kubeadm.ha.operation', 'reboot') }}"
  gather_facts: false
  tasks:
    - name: Return them to AWX and other programs
      ansible.builtin.set_stats:
        data:
          reboot_result: "{{ reboot_made | combine({'seconds': now().strftime('%s') | int - reboot_made.began_at | int}) }}"
      run_once: true
      when: ansible_play_hosts == ansible_play_hosts_all

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
