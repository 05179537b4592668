---
- name: Find the problems, and plan the repair
  kubeadm.ha.internal.recover_plan:
    control_plane: "{{ recover_control_plane }}"
    workers: "{{ recover_workers }}"
    load_balancers: "{{ recover_load_balancers }}"
    etcd: "{{ recover_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: "{{ recover_observation }}"
    looked_since: "{{ recover_looked_since }}"
    network_objects: "{{ recover_network_objects }}"
    apply: "{{ recover_apply }}"
    confirm: "{{ recover_confirm | default('', true) }}"
    snapshot: "{{ recover_snapshot is truthy }}"
    private_key: "{{ __recover_sources.private_key | default(recover_private_key) is truthy }}"
    survivor: "{{ recover_survivor | default('', true) }}"
    forget: "{{ recover_forget | default([], true) }}"
    waivers: "{{ __recover_waivers | default({}) }}" # from recover.yml
    sources: "{{ __recover_sources | default(omit) }}" # from recover.yml
  run_once: true
  register: recover_made

- name: Add each host to the groups of its actions
  ansible.builtin.group_by:
    key: "{{ item }}"
  loop: "{{ recover_made.groups[inventory_hostname] }}"
  changed_when: false # changes only the in-memory inventory, not the host
