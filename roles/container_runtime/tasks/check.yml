---
- name: check | Download containerd
  ansible.builtin.import_tasks: download.yml

- name: check | Let containerd read its new configuration
  ansible.builtin.import_tasks: configure.yml
  check_mode: true
  vars:
    __container_runtime_only_checks: true
  when: container_runtime_name == 'containerd'

- name: check | Verify that the repository has CRI-O
  ansible.builtin.import_tasks: repository_deb.yml
  check_mode: true
  vars:
    __container_runtime_only_checks: true
  when: container_runtime_name == 'crio' and __container_runtime_format == 'deb'
