---
# Copies the backup __backup, with the kind and the name that the module local_backup describes, to the heir.
- name: Get a key from the host that stays, if it needs the backup
  kubeadm.ha.internal.local_backup:
    step: key
    kind: "{{ __backup.kind }}"
    name: "{{ __backup.name }}"
  delegate_to: "{{ __removal.heir }}"
  register: __heir_key

- name: Fetch the backup, encrypted for that host
  kubeadm.ha.internal.local_backup:
    step: fetch
    kind: "{{ __backup.kind }}"
    name: "{{ __backup.name }}"
    public_key: "{{ __heir_key.public_key }}"
  register: __backup_fetched
  when: __heir_key.needed and not ansible_check_mode

- name: Store it there
  kubeadm.ha.internal.local_backup:
    step: store
    kind: "{{ __backup.kind }}"
    name: "{{ __backup.name }}"
    path: "{{ __backup_fetched.path | default('none in check mode') }}"
  delegate_to: "{{ __removal.heir }}"
  when: __heir_key.needed
