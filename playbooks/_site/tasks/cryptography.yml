---
- name: Install python3-cryptography
  kubeadm.ha.host_packages:
    name: python3-cryptography
    use: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"
