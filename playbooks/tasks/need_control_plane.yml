---
- name: Refuse a run without a control plane
  ansible.builtin.fail:
    msg: >-
      cluster: group control_plane: found no host of this run, expected at least one [MissingHosts].
      Add hosts to this group, or correct --limit or the group cluster_dead.
  when: >-
    not groups.control_plane | default([]) | difference(groups.cluster_dead | default([]))
    | intersect(ansible_play_hosts_all if ansible_limit is defined else groups.all)
  run_once: true
