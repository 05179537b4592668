---
- name: Install the container runtime
  ansible.builtin.include_tasks: "{{ 'repository_' ~ __container_runtime_format if container_runtime_repository else 'packages' }}.yml"
  when: container_runtime_install_packages | bool and container_runtime_packages | length > 0

- name: Download containerd
  ansible.builtin.import_tasks: download.yml

- name: Configure the container runtime
  ansible.builtin.import_tasks: configure.yml
