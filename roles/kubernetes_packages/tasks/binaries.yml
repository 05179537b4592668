---
- name: Download the programs, and verify their checksums
  kubeadm.ha.verified_binaries:
    binaries: >-
      {{ __kubernetes_packages_binaries[:1] if kubernetes_packages_only_kubeadm | bool
      else __kubernetes_packages_archives + __kubernetes_packages_binaries }}

- name: Configure the kubelet's systemd unit
  kubeadm.ha.service_config:
    name: kubelet.service
    files:
      - path: /etc/systemd/system/kubelet.service
        content: "{{ lookup('ansible.builtin.template', 'kubelet.service.j2') }}"
      - path: /etc/systemd/system/kubelet.service.d/10-kubeadm.conf
        content: "{{ lookup('ansible.builtin.template', '10-kubeadm.conf.j2') }}"
    enabled: true
  when: not __kubernetes_packages_kubelet_follows | default(false) # an upgrade installs kubeadm first
