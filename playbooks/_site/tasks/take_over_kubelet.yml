---
- name: Undo an interrupted takeover of the kubelet
  kubeadm.ha.internal.kubespray_node:
    step: restore

- name: Record the settings and the containers of the kubelet
  kubeadm.ha.internal.kubespray_node:
    step: record
    name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
  delegate_to: "{{ cluster_plan_made.api_host }}"
  register: __site_kubelet

- name: Switch the kubelet to kubeadm's files, or restore the files of kubespray
  block:
    - name: Restart the kubelet with kubeadm's files
      kubeadm.ha.internal.kubespray_node:
        step: switch
        drop_in: "{{ lookup('ansible.builtin.template', __templates ~ '10-kubeadm.conf.j2', template_vars=__names) }}"
        unit: >-
          {{ lookup('ansible.builtin.template', __templates ~ 'kubelet.service.j2', template_vars=__names)
          if cluster_install_method | default('binaries', true) == 'binaries' else omit }}
      vars:
        __templates: "{{ playbook_dir }}/../../roles/kubernetes_packages/templates/"
        __names:
          kubernetes_packages_bin_dir: "{{ cluster_plan_made.hosts[inventory_hostname].kubelet_folder }}"

    - name: Compare the settings and the containers of the kubelet with the record
      kubeadm.ha.internal.kubespray_node:
        step: compare
        name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
        recorded: "{{ __site_kubelet.recorded }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
  rescue:
    - name: Restart the kubelet with the files of kubespray
      kubeadm.ha.internal.kubespray_node:
        step: restore

    - name: Fail with the error of the takeover
      ansible.builtin.fail:
        msg: "{{ ansible_failed_result.msg }} The kubelet runs with the files of kubespray again, and so do the next ones."

- name: Stop the renewal timer of kubespray, and put its file aside
  kubeadm.ha.internal.kubespray_node:
    step: finish
