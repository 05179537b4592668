---
- name: Verify
  hosts: reboot_end
  gather_facts: false
  tasks:
    - name: Wait until everything is healthy that was healthy before
      ansible.builtin.import_tasks: tasks/wait_until_healthy.yml
      vars:
        __reboot_awaits_leaders: "{{ reboot_made.turns.servers is truthy }}" # the last host may have had them
      when: reboot_made.hosts is truthy or reboot_made.turns.resumed is truthy

    - name: Spread cluster DNS over several nodes
      kubeadm.ha.cluster_dns:
        nodes: "{{ reboot_made.nodes }}"
        after_drains: "{{ reboot_made.hosts is truthy or reboot_made.cordoned is truthy }}"
      delegate_to: "{{ reboot_made.api_host }}"

    - name: Print a summary
      ansible.builtin.debug:
        msg: >-
          {{ 'Updated without a reboot: %s. ' | format(reboot_made.in_place) if reboot_made.in_place
          }}Rebooted: {{ (reboot_made.hosts | list)[:20] | join(', ') or 'no host' }}{{
          ' and %d more' | format(reboot_made.hosts | length - 20) if reboot_made.hosts | length > 20 else '' }}.
          {{ 'The cluster is as healthy as before.' if reboot_made.hosts or reboot_made.in_place }}{{
          ' Hosts that are left for the next run: %d.' | format(reboot_made.turns.later | length) if reboot_made.turns.later else '' }}

- name: Return the plan and the duration
  hosts: "{{ lookup('kubeadm.ha.operation', 'reboot') }}"
  gather_facts: false
  tasks:
    - name: Return them to AWX and other programs
      ansible.builtin.set_stats:
        data:
          reboot_result: >-
            {{ reboot_made | dict2items | selectattr('key', 'in', __public_keys) | items2dict
            | combine({'seconds': now().strftime('%s') | int - reboot_made.began_at | int}) }}
      vars:
        __public_keys: [cluster_id, hosts, updates]
      run_once: true
      when: ansible_play_hosts == ansible_play_hosts_all
