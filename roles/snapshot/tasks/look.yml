---
- name: look | Refuse a negative number
  ansible.builtin.fail:
    msg: >-
      cluster: snapshot_keep: found {{ snapshot_keep }}, expected a number from 0 [InvalidVariable].
      Set how many snapshots to keep, or 0 to keep all.
  when: snapshot_keep | int < 0
  run_once: true

- name: look | Refuse a run without a key
  ansible.builtin.fail:
    msg: >-
      cluster: snapshot_public_key: found no value, expected a key or its file [EncryptionKey].
      Set it to a public key that age-keygen has printed.
  when: __snapshot_keys | select | list | length == 0
  run_once: true

- name: look | Refuse a missing file with a key
  ansible.builtin.fail:
    msg: >-
      cluster: snapshot_public_key: found no file {{ __snapshot_missing | join(', ') }}, expected a key or its file
      [EncryptionKey]. Correct the path. A relative one starts in the folder in which you run Ansible.
  when: __snapshot_missing | length > 0
  run_once: true

- name: look | Refuse a private key
  ansible.builtin.fail:
    msg: >-
      cluster: snapshot_public_key: found a private key, expected a public key or its file [EncryptionKey].
      Set it to the public key, which `age-keygen -y key.txt` prints.
  when: __snapshot_has_private_key
  run_once: true

- name: look | Check which hosts can take a snapshot
  kubeadm.ha.cluster_snapshot:
    dest: "{{ __snapshot_dest }}"
    force: true # only an interrupted run leaves this file
    public_key: "{{ __snapshot_recipient }}"
    timeout_seconds: "{{ snapshot_timeout_seconds }}"
  check_mode: true
  changed_when: false # it only checks
  register: __snapshot_look
  ignore_unreachable: true # one control plane is enough
  ignore_errors: true # noqa: ignore-errors

- name: look | Refuse if none can
  ansible.builtin.fail:
    msg: "{{ (__snapshot_unreachable + __snapshot_refusals) | join('\n') }}"
  when: not __snapshot_able
  run_once: true

- name: look | Choose the first one
  ansible.builtin.group_by:
    key: "snapshot_{{ 'source' if inventory_hostname == __snapshot_able | first else 'other' }}"
  changed_when: false # changes only the in-memory inventory
