---
- name: Protect new files, turn off unused parts of the profile, and check the kubelet's certificate
  kubeadm.ha.node_security:
    approver: "{{ lookup('ansible.builtin.file', '../files/kubelet_approver.py', rstrip=false) if inventory_hostname in groups.control_plane else '' }}"
    etcd_folder: "{{ cluster_plan_made.hosts[inventory_hostname].etcd_folder }}"
    parts: "{{ cluster_plan_made.security.parts[inventory_hostname].after }}"
    verify: true
