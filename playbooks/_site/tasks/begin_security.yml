---
- name: Turn on parts of the profile, and protect etcd's data
  kubeadm.ha.node_security:
    parts: "{{ cluster_plan_made.security.parts[inventory_hostname].during }}"
    approver: "{{ lookup('ansible.builtin.file', '../files/kubelet_approver.py', rstrip=false) if inventory_hostname in groups.control_plane else '' }}"
    etcd_folder: "{{ cluster_plan_made.hosts[inventory_hostname].etcd_folder }}"
    verify: "{{ __site_verifies_kubelet | default(omit) }}"
