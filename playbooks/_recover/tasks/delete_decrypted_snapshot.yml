---
# The snapshot that recover.yml decrypts has all Secrets. The second file is that of an interrupted decryption.
- name: Find a decrypted snapshot, and the snapshot that the user has named
  ansible.builtin.stat:
    path: "{{ item }}"
    follow: true # recover_snapshot can be another path to the same file
    get_checksum: false
    get_mime: false
    get_attributes: false
  loop: "{{ ['/var/backups/kubeadm.ha/recover.db', '/var/backups/kubeadm.ha/.recover.db.part', recover_snapshot | default('')] | select | list }}"
  register: __recover_files
  failed_when: false # with a private key, recover_snapshot is a path on the controller, which may be forbidden here

- name: Delete the decrypted snapshot, unless the user has named it
  ansible.builtin.file:
    path: "{{ item.item }}"
    state: absent
  loop: "{{ __recover_files.results[:2] }}"
  loop_control:
    label: "{{ item.item }}"
  vars:
    __recover_named: "{{ __recover_files.results[2].stat | default({}) }}"
  when:
    - item.stat.exists | default(false)
    - (item.stat.dev, item.stat.inode) != (__recover_named.dev | default(none), __recover_named.inode | default(none))
