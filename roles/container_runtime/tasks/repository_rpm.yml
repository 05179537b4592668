---
- name: Add the repository of the container runtime
  ansible.builtin.yum_repository:
    name: "{{ container_runtime_name }}"
    description: Container runtime
    baseurl: "{{ container_runtime_repository }}"
    gpgcheck: true
    gpgkey: "{{ container_runtime_repository_key }}"
  register: __container_runtime_added

- name: Install the container runtime from its own repository
  ansible.builtin.dnf:
    # CRI-O needs the labels of this policy also if SELinux is permissive, but its package does not depend on it.
    name: "{{ container_runtime_packages + (['container-selinux'] if container_runtime_name == 'crio' else []) }}"
    install_weak_deps: false
  when: not (ansible_check_mode and __container_runtime_added is changed) # dnf does not know the repository yet
