---
- name: Check the inventory
  ansible.builtin.import_tasks: ../../_shared/tasks/check_inventory.yml

- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/read_hosts.yml

# After reading the hosts, because a repair without a quorum does not wait. With a quorum, another run is a reason to refuse.
- name: Check that no other run changes the cluster
  ansible.builtin.import_tasks: ../../_shared/tasks/lease.yml
  vars:
    __operation_has_looked: true
    __operation_lease_hosts: >-
      {{ cluster_plan_control_plane | zip(cluster_plan_control_plane | map('extract', hostvars, '__cluster_plan_observation'))
      | selectattr('1.kubeadm_files', 'defined') | map('first') }}

- name: Find the newest snapshot
  ansible.builtin.include_role:
    name: kubeadm.ha.snapshot
    tasks_from: latest
  vars:
    __snapshot_latest_of: "{{ (recover_confirm | default('', true) | string).partition('-')[0] }}"
    __snapshot_has_key: "{{ recover_private_key | default('') is truthy }}"
    __snapshot_named: "{{ '' if recover_snapshot == 'latest' else recover_snapshot }}"
  when: recover_snapshot | default('', true) | string is match('latest$|/var/backups/kubeadm.ha-local/')

- name: Get the encrypted snapshot that an upgrade or a repair has left on a host
  ansible.builtin.include_tasks: fetch_upgrade_snapshot.yml
  when:
    - recover_private_key | default('') is truthy
    - recover_snapshot | default('', true) | string is match('/var/backups/kubeadm.ha/.*[.]age$')
    - recover_snapshot is not file

- name: Read the data that a host could restore
  kubeadm.ha.internal.cluster_restore:
    step: look
    snapshot: "{{ omit if key else named or omit }}"
    data_dir: "{{ omit if named or not is_down else stacked_folder or cluster_etcd_data_dir | default('/var/lib/etcd', true) }}"
  register: __recover_data_observation
  ignore_unreachable: true
  vars:
    named: "{{ recover_snapshot | default('', true) }}"
    key: "{{ __snapshot_key | default(recover_private_key | default('', true), true) }}"
    # After an interrupted restore, no manifest names the folder.
    stacked_folder: "{{ cluster_configuration.etcd.local.dataDir | default('', true) }}"
    seen: "{{ __cluster_plan_observation }}"
    members: "{{ seen.etcd.members | default([]) }}"
    is_down: "{{ not members or members | rejectattr('healthy') is truthy or seen.etcd_files.restore.unfinished | default(false) }}"
  when:
    - inventory_hostname in cluster_plan_control_plane + cluster_plan_etcd and seen.kubeadm_files is defined
    - (seen.security.keyring.configuration is truthy or not key) if named else is_down

# plugins/plugin_utils/_operations/recover/plan.py makes the plan. diagnosis.py beside it chooses between repair and restore.
- name: Find the problems, and plan the repair or the restore
  kubeadm.ha.internal.recover_plan:
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: __cluster_plan_observation
    looked_since: "{{ cluster_plan_check.checked_at }}"
    network_objects: "{{ cluster_plan_check.network_objects }}"
    waivers: "{{ health_waivers | default({}, true) }}"
    apply: "{{ recover_apply | default(false) }}"
    confirm: "{{ recover_confirm | default('', true) }}"
    snapshot: "{{ recover_snapshot | default('') is truthy }}"
    survivor: "{{ recover_survivor | default('', true) }}"
    forget: "{{ recover_forget | default([], true) }}"
    sources:
      observation: __recover_data_observation
      snapshot: "{{ __snapshot_latest | default(recover_snapshot | default('', true)) }}"
      origin: "{{ __snapshot_chosen.src if __snapshot_key | default('') else '' }}"
      is_latest: "{{ recover_snapshot | default('') == 'latest' }}"
      private_key: "{{ __snapshot_key | default(recover_private_key | default('', true), true) }}"
  run_once: true
  register: recover_made

- name: Check that the lost nodes can be deleted
  kubeadm.ha.internal.node_obstacles:
    leaving: "{{ recover_made.nodes }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  delegate_to: "{{ recover_made.api_host | default(inventory_hostname, true) }}"
  run_once: true
  when: recover_made.nodes is truthy and not recover_made.is_restore

- name: Put the hosts into the groups of their steps
  ansible.builtin.import_tasks: ../../_shared/tasks/groups.yml
  vars:
    __operation_groups: "{{ recover_made.groups }}"
