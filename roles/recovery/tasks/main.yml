---
- name: Warn about the old name of this role
  ansible.builtin.debug:
    msg: "{{ lookup('kubeadm.ha.renamed', 'recovery') }}"
    verbosity: 1
  run_once: true

# With its old name, the module returns the old names of the groups.
- name: Find the problems, and plan the repair
  kubeadm.ha.recovery_plan: # noqa: fqcn[canonical]
    variables: "{{ recovery_variables or omit }}"
    control_plane: "{{ recovery_control_plane }}"
    workers: "{{ recovery_workers }}"
    load_balancers: "{{ recovery_load_balancers }}"
    etcd: "{{ recovery_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: "{{ recovery_observation }}"
    looked_since: "{{ recovery_looked_since }}"
    network_objects: "{{ recovery_network_objects }}"
    external_etcd: "{{ recovery_external_etcd | bool or omit }}"
    skip_phases: "{{ recovery_skip_phases or omit }}"
    apply: "{{ recovery_apply }}"
    confirm: "{{ recovery_confirm }}"
    snapshot: "{{ recovery_snapshot | length > 0 }}"
    private_key: "{{ recovery_private_key | length > 0 }}"
    survivor: "{{ recovery_survivor }}"
    forget: "{{ recovery_forget }}"
  run_once: true
  register: recovery_made

- name: Add each host to the groups of its actions
  ansible.builtin.group_by:
    key: "{{ item }}"
  loop: "{{ recovery_made.groups[inventory_hostname] }}"
  changed_when: false # changes only the in-memory inventory, not the host
