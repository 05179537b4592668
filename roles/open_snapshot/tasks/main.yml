---
- name: Install the encryption library
  ansible.builtin.import_tasks: library.yml

- name: Decrypt the snapshot on this host
  kubeadm.ha.open_snapshot:
    src: "{{ open_snapshot_file }}"
    private_key: "{{ open_snapshot_private_key }}"
    passphrase: "{{ open_snapshot_passphrase_secret }}"
    cluster_id: "{{ open_snapshot_cluster_id }}"
    dest: "{{ open_snapshot_dest }}"
    files_dest: "{{ open_snapshot_files_dest or omit }}"
  register: open_snapshot_done

- name: Print a summary
  ansible.builtin.debug:
    msg: "The snapshot is decrypted in {{ open_snapshot_dest }} on {{ inventory_hostname }}. It has all Secrets."
  when: not ansible_check_mode and __open_snapshot_kept | default(true)
