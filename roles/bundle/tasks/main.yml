---
- name: List or download programs, packages, images, manifests and charts
  kubeadm.ha.offline_bundle:
    state: "{{ __bundle_state | default('present') }}"
    systems: "{{ bundle_systems or [] }}"
    architectures: "{{ bundle_architectures or [] }}"
    upgrade_from: "{{ bundle_upgrade_from or '' }}"
    versions: "{{ __bundle_upgrade.versions | default([]) }}"
    etcd_image: "{{ __bundle_upgrade.etcd_image | default('') }}"
    sources: "{{ bundle_sources or {} }}"
    push: "{{ bundle_push | bool }}"
    dest: "{{ bundle_list or omit }}"
  delegate_to: localhost # a host's own connection variables can have undefined names
  run_once: true
  register: bundle_made

- name: Return the list to AWX and other programs
  ansible.builtin.set_stats:
    data:
      bundle_result:
        artifacts: "{{ bundle_made.artifacts }}"
  run_once: true
