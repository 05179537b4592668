---
- name: packages | Stop and disable the kubelet
  ansible.builtin.systemd_service:
    name: kubelet.service
    enabled: false
    state: stopped
  failed_when: false # an interrupted run may have removed it

- name: packages | Look for Docker
  ansible.builtin.find:
    paths: [/usr/bin, /usr/sbin]
    patterns: dockerd
  register: __reset_docker

- name: packages | Remove packages
  ansible.builtin.package:
    # The package manager would remove Docker together with containerd.
    name: >-
      {{ __reset_packages[reset_install_method]
      + ([] if reset_container_runtime == 'containerd' and __reset_docker.matched
      else reset_container_runtime | kubeadm.ha.runtime_packages) }}
    state: absent
  module_defaults:
    ansible.builtin.apt:
      allow_change_held_packages: true # this collection puts them on hold
      lock_timeout: 600
  register: __reset_removal
  ignore_errors: true # the next task fails

- name: packages | Explain the error of the package manager
  kubeadm.ha.host_packages:
    name: "{{ __reset_packages[reset_install_method] + reset_container_runtime | kubeadm.ha.runtime_packages }}"
    failure: "{{ __reset_removal }}"
  when: __reset_removal is failed

- name: packages | Look for releases of containerd
  ansible.builtin.stat:
    path: "{{ __reset_containerd | last }}"
  register: __reset_releases

- name: packages | Remove programs, units and package repositories
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: "{{ __reset_files[reset_install_method] + (__reset_containerd if __reset_releases.stat.exists and not __reset_docker.matched else []) }}"
  loop_control:
    label: "{{ item }}"

- name: packages | Reload systemd
  ansible.builtin.systemd_service:
    daemon_reload: true
