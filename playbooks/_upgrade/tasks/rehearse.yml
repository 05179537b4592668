---
# __upgrade_rehearsal is one of the rehearsals of the plan.
- name: Rehearse on all hosts at once
  ansible.builtin.import_role: # an include would start one more process for each host
    name: kubeadm.ha.kubernetes_packages
    tasks_from: _rehearse
    rolespec_validate: false
    public: false
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  vars:
    __kubernetes_packages_rehearsal: "{{ __upgrade_rehearsal.hosts[inventory_hostname] }}"
    __kubernetes_packages_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"
  when: inventory_hostname in __upgrade_rehearsal.hosts

- name: Refuse a version whose rehearsal has failed
  kubeadm.ha.internal.upgrade_verdict:
    scope: "{{ __upgrade_rehearsal.hosts | list }}"
    observation: __kubernetes_packages_rehearsed
    version: "{{ __upgrade_rehearsal.version }}"
    path: "{{ upgrade_made.path }}"
  run_once: true
  register: __upgrade_verdict
  when: __upgrade_rehearsal.hosts is truthy
