---
- name: Upgrade the container runtime, and configure it for this version
  ansible.builtin.import_role:
    name: kubeadm.ha.container_runtime
  vars:
    container_runtime_version: "{{ upgrade_made.runtimes[inventory_hostname] | default('') }}"
    container_runtime_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"
    container_runtime_install_packages: "{{ container_runtime_name == 'crio' and inventory_hostname in upgrade_made.runtimes }}"
