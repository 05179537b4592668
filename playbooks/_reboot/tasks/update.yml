---
- name: Complete an interrupted installation
  kubeadm.ha.interrupted_packages:
  when: reboot_made.package_managers[inventory_hostname] == 'apt'

- name: Install the updates
  ansible.builtin.package:
    name: "{{ reboot_made.updates[inventory_hostname] }}"
    state: latest # noqa: package-latest - the user asked for updates
    use: "{{ reboot_made.package_managers[inventory_hostname] }}"
  environment:
    NEEDRESTART_SUSPEND: "1" # it would restart services without regard to the cluster
  module_defaults:
    ansible.builtin.apt:
      lock_timeout: 600
  register: __reboot_installation
  when: reboot_made.updates[inventory_hostname] is truthy
  ignore_errors: true # the next task fails

- name: Explain the error of the package manager
  kubeadm.ha.host_packages:
    name: "{{ reboot_made.updates[inventory_hostname] }}"
    failure: "{{ __reboot_installation }}"
  when: __reboot_installation is failed
