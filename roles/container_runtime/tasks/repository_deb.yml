---
- name: Install the container runtime from its own repository
  kubeadm.ha.held_packages:
    name: "{{ container_runtime_name }}"
    url: "{{ container_runtime_repository }}"
    key: "{{ container_runtime_repository_key }}"
    packages: "{{ dict(container_runtime_packages | product(['*'])) | combine({'cri-o': __container_runtime_crio} if __container_runtime_crio else {}) }}"
    downgrade: "{{ __container_runtime_crio is truthy }}" # the plan allows only an older patch release
  register: __container_runtime_installed
  changed_when: __container_runtime_installed is changed and __container_runtime_only_checks is not defined

- name: Hold CRI-O at its present version
  ansible.builtin.dpkg_selections:
    name: cri-o
    selection: hold
  when:
    - container_runtime_name == 'crio' and 'cri-o' in container_runtime_packages and __container_runtime_crio is falsy
    - not (ansible_check_mode and __container_runtime_installed is changed) # dpkg may not know the package yet
