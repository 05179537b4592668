---
- name: Build a cluster
  ansible.builtin.import_playbook: ../shared/build.yml

- name: Create a key pair for snapshots
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Run age-keygen
      ansible.builtin.command: # as described in the snapshot documentation
        argv: [age-keygen, --output, "{{ molecule_ephemeral_directory }}/key.txt"]
        creates: "{{ molecule_ephemeral_directory }}/key.txt"

- name: Take a snapshot
  ansible.builtin.import_playbook: kubeadm.ha.snapshot
  vars:
    snapshot_directory: "{{ molecule_ephemeral_directory }}/snapshots"
    snapshot_public_key: "{{ lookup('ansible.builtin.pipe', 'age-keygen -y ' ~ molecule_ephemeral_directory ~ '/key.txt') }}"
    snapshot_keep: 1

- name: Rehearse its restore
  ansible.builtin.import_playbook: kubeadm.ha.rehearse_restore
  vars:
    snapshot_directory: "{{ molecule_ephemeral_directory }}/snapshots"
    rehearse_restore_private_key: "{{ molecule_ephemeral_directory }}/key.txt"

- name: Lose the data of etcd
  hosts: cp1
  gather_facts: false
  tasks:
    - name: Delete them
      ansible.builtin.file:
        path: /var/lib/etcd/member
        state: absent

    - name: Kill etcd and the API server, as a reboot would
      ansible.builtin.command: pkill --signal KILL --exact etcd|kube-apiserver
      changed_when: true

    - name: Wait until etcd has tried to start, which leaves an empty database
      ansible.builtin.wait_for:
        path: /var/lib/etcd/member/snap/db
        timeout: 120
