---
- name: Install the encryption library
  ansible.builtin.import_tasks: library.yml

- name: Decrypt the snapshot on this host
  kubeadm.ha.open_snapshot:
    src: "{{ open_snapshot_file }}"
    private_key: "{{ open_snapshot_private_key }}"
    cluster_id: "{{ open_snapshot_cluster_id }}"
    dest: "{{ open_snapshot_dest }}"
    files_dest: "{{ open_snapshot_files_dest or omit }}"
  register: open_snapshot_done
