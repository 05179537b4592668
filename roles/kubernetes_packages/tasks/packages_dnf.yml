---
- name: Add the package repository, and exclude it from system upgrades
  ansible.builtin.yum_repository:
    name: kubernetes
    description: Kubernetes
    baseurl: "{{ kubernetes_packages_repository }}"
    gpgcheck: true
    gpgkey: "{{ kubernetes_packages_key }}"
    exclude: "{{ __kubernetes_packages_apt | list }}"
  register: __kubernetes_packages_added

- name: Install the packages
  ansible.builtin.dnf:
    name: "{{ __kubernetes_packages_dnf[:1] if kubernetes_packages_only_kubeadm | bool else __kubernetes_packages_dnf }}"
    disable_excludes: kubernetes
    allow_downgrade: "{{ __kubernetes_packages_restores | default(false) or kubernetes_packages_downgrade | bool }}" # a restore can be a rollback
    install_weak_deps: false
  when: not (ansible_check_mode and __kubernetes_packages_added is changed) # dnf does not know the repository yet
  register: __kubernetes_packages_installation
  ignore_errors: true # the next task fails

- name: Explain the error of the package manager
  kubeadm.ha.host_packages:
    name: "{{ __kubernetes_packages_dnf }}"
    failure: "{{ __kubernetes_packages_installation }}"
  when: __kubernetes_packages_installation is failed
