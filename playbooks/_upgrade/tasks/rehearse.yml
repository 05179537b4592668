---
# __upgrade_rehearsal is one of the rehearsals of the plan.
- name: Rehearse on all hosts at once
  ansible.builtin.include_role:
    name: kubeadm.ha.kubernetes_packages
    tasks_from: _rehearse
    apply:
      environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  vars:
    __kubernetes_packages_ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
    __kubernetes_packages_rehearsal: "{{ __upgrade_rehearsal.hosts[inventory_hostname] }}"
    kubernetes_packages_version: "v{{ __kubernetes_packages_rehearsal.version }}"
    kubernetes_packages_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"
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
