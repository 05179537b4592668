---
- name: Install or remove the timer for certificates
  kubeadm.ha.certificate_timer:
    schedule: "{{ cluster_plan_made.certificate_renewal }}"
    etcd_hosts: "{{ groups.etcd | default([]) is truthy }}"
