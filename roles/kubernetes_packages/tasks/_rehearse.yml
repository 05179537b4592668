---
# Each template here costs milliseconds for each host. The action plugin adds the options from the role's variables.
- name: Let the new kubeadm rehearse the upgrade, without its installation # noqa: args[module]
  kubeadm.ha.internal.upgrade_rehearsal:
  register: __kubernetes_packages_rehearsed
  failed_when: false # the next task reports all hosts at once
  ignore_unreachable: true
