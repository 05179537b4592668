---
- name: Restart the kubelet with kubeadm's files
  kubeadm.ha.internal.kubespray_node:
    step: switch
    drop_in: "{{ lookup('ansible.builtin.template', '10-kubeadm.conf.j2', template_vars=__kubernetes_packages_names) }}"
    unit: >-
      {{ lookup('ansible.builtin.template', 'kubelet.service.j2', template_vars=__kubernetes_packages_names)
      if cluster_install_method | default('binaries', true) == 'binaries' else omit }}
  vars:
    __kubernetes_packages_names:
      kubernetes_packages_bin_dir: "{{ __kubernetes_packages_kubelet_folder }}"
