---
- name: Refuse an inventory with other groups
  ansible.builtin.import_playbook: phases/no_hosts.yml

- name: Diagnose the cluster
  hosts: control_plane:workers:load_balancers:etcd:!cluster_dead
  gather_facts: false
  vars:
    cluster_plan_control_plane: "{{ groups.control_plane | default([]) | difference(groups.cluster_dead | default([])) }}"
    cluster_plan_workers: "{{ groups.workers | default([]) | difference(groups.cluster_dead | default([])) }}"
    cluster_plan_load_balancers: "{{ groups.load_balancers | default([]) | difference(groups.cluster_dead | default([])) }}"
    cluster_plan_etcd: "{{ groups.etcd | default([]) | difference(groups.cluster_dead | default([])) }}"
  tasks:
    - name: Refuse tags
      ansible.builtin.import_tasks: tasks/refuse_tags.yml
      tags: always

    - name: Check all hosts
      ansible.builtin.import_role:
        name: kubeadm.ha.cluster_plan
        tasks_from: look
        rolespec_validate: false # it would run on each host before the variables are checked

    - name: Find the newest snapshot
      ansible.builtin.include_role:
        name: kubeadm.ha.snapshot
        tasks_from: latest
      vars:
        __snapshot_latest_of: "{{ (recover_confirm | default('', true) | string).partition('-')[0] }}"
      when: recover_snapshot | default('') == 'latest' and recover_private_key | default('') is truthy

    - name: Read the data that a host could restore
      kubeadm.ha.cluster_restore:
        step: look
        snapshot: "{{ omit if key else named or omit }}"
        data_dir: "{{ omit if named or not is_down else cluster_etcd_data_dir | default('/var/lib/etcd', true) }}"
      register: __recover_look
      ignore_unreachable: true
      vars:
        named: "{{ recover_snapshot | default('', true) }}"
        key: "{{ recover_private_key | default('', true) }}"
        seen: "{{ __cluster_plan_observation }}"
        members: "{{ seen.etcd.members | default([]) }}"
        is_down: "{{ not members or members | rejectattr('healthy') is truthy or seen.etcd_files.restore.unfinished | default(false) }}"
      when:
        - inventory_hostname in cluster_plan_control_plane + cluster_plan_etcd and seen.kubeadm_files is defined
        - (seen.security.keyring.configuration is truthy or not key) if named else is_down

    - name: Find the problems
      ansible.builtin.import_role:
        name: kubeadm.ha.recover
      vars:
        recover_control_plane: "{{ cluster_plan_control_plane }}"
        recover_workers: "{{ cluster_plan_workers }}"
        recover_load_balancers: "{{ cluster_plan_load_balancers }}"
        recover_etcd: "{{ cluster_plan_etcd }}"
        recover_observation: __cluster_plan_observation
        recover_looked_since: "{{ cluster_plan_check.checked_at }}"
        recover_network_objects: "{{ cluster_plan_check.network_objects }}"
        __recover_sources:
          observation: __recover_look
          snapshot: "{{ __snapshot_latest | default(recover_snapshot | default('', true)) }}"
          private_key: "{{ recover_private_key | default('', true) }}"

- name: Delete snapshots that earlier runs have decrypted
  hosts: control_plane:etcd:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Delete the decrypted snapshot
      ansible.builtin.import_tasks: tasks/delete_decrypted_snapshot.yml

- name: Repair members and nodes
  ansible.builtin.import_playbook: phases/recover_repairs.yml

# Without recover_apply or with --check, all hosts are in the group cluster_dead, so that no play contacts one. The
# condition also skips the check of the groups, which would find no control plane.
- name: Plan the rest of a repair
  ansible.builtin.import_playbook: plan.yml
  when: recover_apply | default(false) | bool and not ansible_check_mode

# From here on, these are the phases of site.yml, with those of a restore between them.
- name: Begin the restore
  ansible.builtin.import_playbook: phases/recover_begin.yml

- name: Prepare the hosts
  ansible.builtin.import_playbook: phases/hosts.yml

- name: Restore the data
  ansible.builtin.import_playbook: phases/recover_data.yml

- name: Run etcd on its own hosts
  ansible.builtin.import_playbook: phases/etcd.yml

- name: Build the first control plane on the restored data
  ansible.builtin.import_playbook: phases/recover_control_plane.yml

- name: Change the settings of the running nodes
  ansible.builtin.import_playbook: phases/settings.yml

- name: Complete the first control plane
  ansible.builtin.import_playbook: phases/first_control_plane.yml

- name: Join the other nodes
  ansible.builtin.import_playbook: phases/joins.yml

- name: Install the charts, clean up, and verify
  ansible.builtin.import_playbook: phases/finish.yml

- name: Report no success after the loss of a host
  ansible.builtin.import_playbook: phases/recover_gate.yml

- name: Return the result
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    # Hosts that the inventory has in cluster_dead have no result. After a diagnosis, all hosts are in that group.
    nodes: "{{ groups.control_plane + groups.workers | default([]) }}"
    made: "{{ nodes | map('extract', hostvars, 'recover_made') | select('defined') | first }}"
    restore: "{{ made.restore | default({}) | dict2items | selectattr('key', 'in', ['source', 'age_seconds', 'differences', 'steps']) | items2dict }}"
    started: "{{ (nodes | map('extract', hostvars, 'cluster_plan_check') | select('defined') | first).checked_at }}"
  tasks:
    - name: Set the statistic recover_made
      ansible.builtin.set_stats:
        data:
          recover_result: &result "{{ made | combine({'seconds': now().strftime('%s') | int - started | int, 'restore': restore}) }}"
          recovery_made: *result # its name in release 0.1

    - name: Print a summary
      ansible.builtin.debug:
        msg: "{{ lookup('ansible.builtin.template', 'recover_summary.j2').splitlines() }}"
      when: made.applied
