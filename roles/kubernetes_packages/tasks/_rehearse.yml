---
- name: Let the new kubeadm rehearse the upgrade, without its installation
  kubeadm.ha.internal.upgrade_rehearsal:
    step: "{{ __kubernetes_packages_rehearsal.step }}"
    version: "{{ __kubernetes_packages_rehearsal.version }}"
    target: "{{ cluster_kubernetes_version | regex_replace('^v') }}"
    files: "{{ __kubernetes_packages_rehearsal.files }}"
    gets_runtime_first: "{{ __kubernetes_packages_rehearsal.gets_runtime_first }}"
    snapshot: "{{ __kubernetes_packages_rehearsal.snapshot | default({}) }}"
    ignored: "{{ __kubernetes_packages_ignored }}"
    source:
      method: "{{ kubernetes_packages_method }}"
      binary: "{{ __kubernetes_packages_binaries[0] }}"
      package_manager: "{{ kubernetes_packages_package_manager }}"
      repository: "{{ kubernetes_packages_repository }}"
      key: "{{ kubernetes_packages_key }}"
  register: __kubernetes_packages_rehearsed
  failed_when: false # the next task reports all hosts at once
  ignore_unreachable: true
