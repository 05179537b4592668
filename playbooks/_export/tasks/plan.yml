---
- name: Check the folder for the exported inventory
  kubeadm.ha.export_inventory:
    path: "{{ export_path | default('', true) }}"
    scope: "{{ groups.all }}"
  run_once: true

- name: Read the configuration of every host
  kubeadm.ha.export_info:
  register: __export_observation
  no_log: true # flags can have secrets, which the next task leaves out
  ignore_unreachable: true # the report names these hosts, and those on which the module fails
  failed_when: false
  when: "'cluster_dead' not in group_names"

- name: Write the inventory
  kubeadm.ha.export_inventory:
    path: "{{ export_path }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: __export_observation
  run_once: true
  register: __export_made

- name: Return the report to AWX and other programs
  ansible.builtin.set_stats:
    data:
      export_result:
        paths: "{{ __export_made.paths }}"
        notes: "{{ __export_made.notes }}"
  run_once: true
