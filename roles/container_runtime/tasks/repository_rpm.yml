---
- name: Add the repository of the container runtime
  ansible.builtin.yum_repository:
    name: "{{ container_runtime_name }}"
    description: Container runtime
    baseurl: "{{ container_runtime_repository }}"
    gpgcheck: true
    gpgkey: "{{ container_runtime_repository_key }}"
    exclude: "{{ ['cri-o'] if container_runtime_name == 'crio' else omit }}" # from system upgrades
  register: __container_runtime_added

- name: Install the container runtime from its own repository
  ansible.builtin.dnf:
    # CRI-O needs the labels of this policy also if SELinux is permissive, but its package does not depend on it.
    name: >-
      {{ (container_runtime_packages | reject('eq', 'cri-o') | list + ['cri-o-' ~ __container_runtime_crio]
      if __container_runtime_crio else container_runtime_packages) + (['container-selinux'] if container_runtime_name == 'crio' else []) }}
    disable_excludes: "{{ 'crio' if container_runtime_name == 'crio' else omit }}"
    allow_downgrade: "{{ __container_runtime_crio is truthy }}" # the plan allows only an older patch release
    install_weak_deps: false
  when: not (ansible_check_mode and __container_runtime_added is changed) # dnf does not know the repository yet
  register: __container_runtime_installation
  ignore_errors: true # the next task fails

- name: Explain the error of the package manager
  kubeadm.ha.host_packages:
    name: "{{ container_runtime_packages }}"
    failure: "{{ __container_runtime_installation }}"
  when: __container_runtime_installation is failed
