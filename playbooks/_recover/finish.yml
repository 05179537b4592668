---
- name: Report no success after the loss of a host
  ansible.builtin.import_playbook: gate.yml

- name: Give pods addresses that are reserved for them, one node at a time
  hosts: recover_pod_addresses:!cluster_dead
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  vars:
    # Otherwise the run is a restore, which prints its summary before it fails.
    __recover_is_planned: "{{ 'restart pods' in recover_made.actions | map(attribute='kind') }}"
  tasks:
    - name: End a run that has lost a host
      kubeadm.ha.internal.operation:
        step: gate

    - name: Restart the pods that have another address
      kubeadm.ha.pod_addresses:
        cri_socket: "{{ __cluster_plan_observation.cri_socket | default(omit, true) }}"
      register: __recover_restarted
      failed_when: __recover_restarted is failed or not (__recover_is_planned | bool or __recover_restarted.complete)
      ignore_errors: "{{ not __recover_is_planned | bool }}" # the run fails at its end # noqa: ignore-errors

    - name: Fail if a planned repair is not complete
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }}: pod {{ __recover_restarted.pods | last }}: found that it is not Ready after its restart,
          expected a Ready pod [StalePodAddress]. Repair it, and run the same command again.
      when: __recover_is_planned | bool and not __recover_restarted.complete

    # The next node may have the last working pod of the same application.
    - name: Leave the other nodes alone if a pod has not come back
      ansible.builtin.meta: end_play
      when: __recover_restarted is failed or not __recover_restarted.complete

# At the end, because a repair that fails may need these folders, and the run has no private key.
- name: Encrypt the former data of etcd
  hosts: control_plane:etcd:!cluster_dead
  gather_facts: false
  tasks:
    - name: Encrypt it if the inventory has a public key
      when: recover_made.encryption | default({}) is truthy
      ignore_errors: true # noqa: ignore-errors - the summary names the error, and the run fails at its end
      block:
        - name: Install the encryption library
          kubeadm.ha.host_packages:
            name: python3-cryptography
          environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}"
          when: recover_made.actions is truthy

        - name: Replace the folders by encrypted archives
          kubeadm.ha.internal.etcd_former_data:
            public_key: "{{ recover_made.encryption.public_key }}"
            data_dir: "{{ recover_made.places[inventory_hostname].data_dir | default(omit, true) }}"
          register: __recover_former

- name: Check what the repair has left
  hosts: control_plane:workers:load_balancers:etcd:!cluster_dead
  gather_facts: false
  vars_files: [../_shared/vars/living_hosts.yml]
  tasks:
    - name: Diagnose the cluster again, if the first diagnosis has found faults
      ansible.builtin.include_tasks: tasks/verify_repair.yml
      when: recover_made.faults | default({}) is truthy

- name: Report the repair
  # The other hosts only show whether they have failed. An inventory can have a node with the name localhost.
  hosts: >-
    {{ ('localhost' in groups.cluster_dead | default([]))
    | ternary('localhost', 'localhost:control_plane:workers:load_balancers:etcd:!cluster_dead') }}
  connection: local
  gather_facts: false
  run_once: true
  vars:
    finished: "{{ ansible_play_hosts | length == ansible_play_hosts_all | length }}"
    # Hosts that the inventory has in cluster_dead have no result. After a diagnosis, all hosts are in that group.
    nodes: "{{ groups.control_plane + groups.workers | default([]) }}"
    planned: "{{ nodes | map('extract', hostvars, 'recover_made') | select('defined') | first }}"
    checked: "{{ nodes | map('extract', hostvars, '__recover_checked') | select('defined') | first | default({}) }}"
    made: "{{ planned | combine({'cases': checked.cases | default(planned.cases)}) }}"
    restore: "{{ made.restore | default({}) | dict2items | selectattr('key', 'in', ['source', 'age_seconds', 'differences', 'steps']) | items2dict }}"
    started: "{{ (nodes | map('extract', hostvars, 'cluster_plan_check') | select('defined') | first).checked_at }}"
  tasks:
    - name: Return the result of the repair to AWX and other programs
      ansible.builtin.set_stats:
        data:
          recover_result: >-
            {{ made | dict2items | selectattr('key', 'in', __public_keys) | items2dict
            | combine({'seconds': now().strftime('%s') | int - started | int, 'restore': restore}) }}
      vars:
        __public_keys: [cluster_id, applied, cases, findings, actions, skipped_hosts, kept, snapshot, refusals]

    - name: Print a summary
      ansible.builtin.debug:
        msg: "{{ lookup('ansible.builtin.template', 'summary.j2').splitlines() }}"
      when: made.applied
