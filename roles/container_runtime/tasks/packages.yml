---
- name: Install the container runtime from the host's repositories
  kubeadm.ha.host_packages:
    name: "{{ container_runtime_packages }}"
    use: "{{ container_runtime_package_manager }}"
