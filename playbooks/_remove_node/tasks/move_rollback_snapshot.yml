---
- name: Create a key on the host that stays
  kubeadm.ha.internal.rollback_snapshot:
    step: key
    path: "{{ __path }}"
  delegate_to: "{{ remove_node_made.heir }}"
  register: __rollback_key

- name: Fetch the snapshot, encrypted for that host
  kubeadm.ha.internal.rollback_snapshot:
    step: fetch
    path: "{{ __path }}"
    public_key: "{{ __rollback_key.public_key }}"
  when: __rollback_key.needed

- name: Store it there
  kubeadm.ha.internal.rollback_snapshot:
    step: store
    path: "{{ __path }}"
  delegate_to: "{{ remove_node_made.heir }}"
  when: __rollback_key.needed
