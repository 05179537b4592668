---
# Each template here costs milliseconds for each host. The action plugin makes the options from these and the role's variables.
- name: Let the new kubeadm rehearse the upgrade, without its installation # noqa: args[module]
  kubeadm.ha.internal.upgrade_rehearsal:
    planned: "{{ __kubernetes_packages_rehearsal }}"
    package_manager: "{{ __kubernetes_packages_manager }}"
  register: __kubernetes_packages_rehearsed
  failed_when: false # the next task reports all hosts at once
  ignore_unreachable: true
