---
- name: Install the packages, and hold their version
  kubeadm.ha.held_packages:
    name: kubernetes
    url: "{{ kubernetes_packages_repository }}"
    key: "{{ kubernetes_packages_key }}"
    packages: >-
      {{ {'kubeadm': __kubernetes_packages_apt.kubeadm} if kubernetes_packages_only_kubeadm | bool else __kubernetes_packages_apt }}
    downgrade: "{{ __kubernetes_packages_restores | default(false) or kubernetes_packages_downgrade | bool }}" # a restore can be a rollback
