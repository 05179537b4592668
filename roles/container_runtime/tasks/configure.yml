---
- name: Configure the container runtime
  kubeadm.ha.container_runtime:
    name: "{{ container_runtime_name }}"
    version: "{{ container_runtime_version | default(omit, true) }}"
    kubernetes_version: "{{ container_runtime_kubernetes_version }}"
    socket: "{{ container_runtime_cri_socket }}"
    cgroup_driver: "{{ container_runtime_cgroup_driver }}"
    sandbox_image: "{{ container_runtime_sandbox_image }}"
    cni_bin_dir: "{{ container_runtime_cni_bin_dir }}"
    registry_mirrors: "{{ container_runtime_registry_mirrors }}"
    registry_credentials: "{{ container_runtime_registry_credentials | dict2items('registry', 'login') }}"
    environment: "{{ container_runtime_environment }}"
    cri_settings: "{{ container_runtime_cri_settings }}"
    settings: "{{ container_runtime_settings }}"
  register: __container_runtime_configured
  changed_when: __container_runtime_configured is changed and __container_runtime_only_checks is not defined
