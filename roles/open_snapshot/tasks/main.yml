---
- name: Install the encryption library
  ansible.builtin.import_tasks: library.yml

- name: Decrypt the snapshot on this host
  kubeadm.ha.open_snapshot:
    src: "{{ lookup('kubeadm.ha.renamed', 'open_snapshot_file') }}"
    private_key: "{{ lookup('kubeadm.ha.renamed', 'open_snapshot_private_key') }}"
    passphrase: "{{ lookup('kubeadm.ha.renamed', 'open_snapshot_passphrase_secret') }}"
    cluster_id: "{{ lookup('kubeadm.ha.renamed', 'open_snapshot_cluster_id') }}"
    dest: "{{ lookup('kubeadm.ha.renamed', 'open_snapshot_dest') }}"
    files_dest: "{{ lookup('kubeadm.ha.renamed', 'open_snapshot_files_dest') or omit }}"
  register: open_snapshot_done

- name: Print a summary
  ansible.builtin.debug:
    msg: "The snapshot is decrypted in {{ lookup('kubeadm.ha.renamed', 'open_snapshot_dest') }} on {{ inventory_hostname }}. It has all Secrets."
  when: not ansible_check_mode and __open_snapshot_kept | default(true)
