---
- name: etcd_key | Have the etcd hosts encrypt the key of their CA
  kubeadm.ha.snapshot_etcd_key:
    public_key: "{{ __snapshot_recipient }}"
  loop: "{{ snapshot_etcd_hosts }}"
  delegate_to: "{{ item }}"
  run_once: true
  register: __snapshot_sealed
  ignore_unreachable: true # a snapshot without this key is better than none, and a warning names it
  ignore_errors: true # noqa: ignore-errors
