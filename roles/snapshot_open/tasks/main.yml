---
- name: Warn about the old name of this role
  ansible.builtin.debug:
    msg: "{{ lookup('kubeadm.ha.renamed', 'snapshot_open') }}"
    verbosity: 1
  run_once: true

# It also reads the old names of its variables.
- name: Open the snapshot
  ansible.builtin.import_role:
    name: kubeadm.ha.open_snapshot

- name: Keep the result under its old name
  ansible.builtin.set_fact:
    snapshot_open_done: "{{ open_snapshot_done | combine({'path': snapshot_open_dest, 'header': open_snapshot_done.manifest}) }}"
