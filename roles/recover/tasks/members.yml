---
- name: Save the present state
  ansible.builtin.import_tasks: _save.yml
  vars:
    __recover_needs_snapshot: true

- name: Remove lost members, one after the other
  kubeadm.ha.etcd_member:
    id: "{{ item }}"
    state: absent
    least_voters: 1
    endpoints: ["{{ recover_made.places[inventory_hostname].client_url }}"]
  loop: "{{ recover_made.members }}"
