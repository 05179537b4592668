---
- name: Verify
  hosts: upgrade_end
  gather_facts: false
  tasks:
    - name: Verify the cluster, or say how to roll back
      block:
        - name: Spread cluster DNS over several nodes
          kubeadm.ha.cluster_dns:
            nodes: "{{ upgrade_made.nodes }}"
            after_drains: "{{ upgrade_made.kubelets is truthy or upgrade_made.cordoned is truthy }}"
          delegate_to: "{{ upgrade_made.api_host }}"

        - name: Wait until everything is healthy that was healthy before
          kubeadm.ha.cluster_health:
            endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
            nodes: "{{ upgrade_made.nodes }}"
            members: "{{ upgrade_made.members }}"
            external_etcd: "{{ upgrade_made.external_etcd }}"
            works: true
            ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
          delegate_to: "{{ upgrade_made.api_host }}"
          register: __upgrade_after

        - name: Print a summary
          ansible.builtin.debug:
            msg: "{{ lookup('ansible.builtin.template', 'summary.j2').splitlines() }}"
      rescue:
        - name: End the run with the command for a rollback
          ansible.builtin.import_tasks: tasks/advise_rollback.yml

- name: Record the new versions, so that the next site.yml does not prepare these hosts again
  hosts: upgrade_control_plane:upgrade_workers:upgrade_etcd:upgrade_etcd_last
  gather_facts: false
  tasks:
    - name: Update the record of the host's preparation
      kubeadm.ha.internal.host_prepared:
        settings: "{{ lookup('kubeadm.ha.host_settings') | string }}"
        upgraded: "{{ ['kubernetes'] + (['container_runtime'] if inventory_hostname in upgrade_made.runtimes else []) }}"
      vars:
        ansible_pipelining: true # the settings have passwords
      changed_when: false # the record is for the next run, and changes nothing on the host

- name: Return the plan and the duration
  hosts: etcd:control_plane:workers:!cluster_dead
  gather_facts: false
  tasks:
    - name: Return them to AWX and other programs
      ansible.builtin.set_stats:
        data:
          upgrade_result: >-
            {{ upgrade_made | dict2items | selectattr('key', 'in', __public_keys) | items2dict
            | combine({'seconds': now().strftime('%s') | int - upgrade_made.began_at | int}) }}
      vars:
        __public_keys: [cluster_id, current, path, kubelets, runtimes, snapshot, rollback]
      run_once: true
      when: ansible_play_hosts == ansible_play_hosts_all
