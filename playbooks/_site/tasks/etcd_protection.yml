---
- name: Protect the etcd member
  kubeadm.ha.etcd_protection:
    restart: "{{ 'plan_etcd_restart' in cluster_plan_made.hosts[inventory_hostname].groups }}"
