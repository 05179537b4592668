---
# The package of containerd comes first. After an interruption, this folder shows that the host did not bring it along.
- name: Create the folder for the release of containerd
  ansible.builtin.file:
    path: /opt/containerd-releases/{{ __site_plan.hosts[inventory_hostname].runtime_version }}
    state: directory
    mode: "0755"
  when:
    - __site_plan.hosts[inventory_hostname].runtime_version is truthy
    - container_runtime_name == 'containerd' and not __site_plan.hosts[inventory_hostname].has_runtime

- name: Prepare the system
  ansible.builtin.import_role:
    name: kubeadm.ha.preflight
  vars:
    preflight_package_manager: "{{ __site_plan.hosts[inventory_hostname].package_manager }}"
    preflight_hosts: "{{ __site_plan.addresses }}"
    preflight_hosts_complete: "{{ __site_plan.is_complete }}"
    __preflight_plan: "{{ __site_plan.hosts[inventory_hostname] }}"
    __preflight_planned_packages: >-
      {{ __site_plan.hosts[inventory_hostname].packages + __site_plan.hosts[inventory_hostname].kernel_packages
      + ([] if container_runtime_repository or __site_plan.hosts[inventory_hostname].has_runtime
      or __site_plan.hosts[inventory_hostname].upstream_runtime else container_runtime_packages) }}

- name: Install the container runtime
  ansible.builtin.import_role:
    name: kubeadm.ha.container_runtime
  vars:
    container_runtime_package_manager: "{{ __site_plan.hosts[inventory_hostname].package_manager }}"
    container_runtime_version: "{{ __site_plan.hosts[inventory_hostname].runtime_version }}"
    container_runtime_upstream: "{{ __site_plan.hosts[inventory_hostname].upstream_runtime }}"
    container_runtime_install_packages: "{{ container_runtime_repository | length > 0 }}" # preflight installs the distribution's packages

- name: Install the programs of Kubernetes
  ansible.builtin.import_role:
    name: kubeadm.ha.kubernetes_packages
  vars:
    kubernetes_packages_package_manager: "{{ __site_plan.hosts[inventory_hostname].package_manager }}"
