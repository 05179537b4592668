---
- name: List or download the artifacts that the inventory needs
  ansible.builtin.import_role:
    name: kubeadm.ha.bundle
    rolespec_validate: false # it would run on each host; the module checks the same values once
  vars:
    __bundle_state: "{{ 'listed' if __operation == 'artifacts' else 'present' }}"
    __bundle_upgrade:
      versions: "{{ upgrade_versions | default([], true) }}"
      etcd_image: "{{ upgrade_etcd_image | default('', true) }}"
