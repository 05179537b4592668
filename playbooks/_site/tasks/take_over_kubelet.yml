---
- name: Undo an interrupted takeover of the kubelet
  kubeadm.ha.internal.kubespray_node:
    step: restore

- name: Record the settings and the containers of the kubelet
  kubeadm.ha.internal.kubespray_node:
    step: record
    name: "{{ __site_plan.hosts[inventory_hostname].node_name }}"
  delegate_to: "{{ __site_plan.api_host }}"
  register: __site_kubelet

- name: Switch the kubelet to kubeadm's files, or restore the files of kubespray
  block:
    - name: Give the kubelet the units that a new node gets
      ansible.builtin.include_role:
        name: kubeadm.ha.kubernetes_packages
        tasks_from: _take_over
      vars:
        __kubernetes_packages_kubelet_folder: "{{ __site_plan.hosts[inventory_hostname].kubelet_folder }}"

    - name: Compare the settings and the containers of the kubelet with the record
      kubeadm.ha.internal.kubespray_node:
        step: compare
        name: "{{ __site_plan.hosts[inventory_hostname].node_name }}"
        recorded: "{{ __site_kubelet.recorded }}"
      delegate_to: "{{ __site_plan.api_host }}"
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
