---
- name: Record the settings and the state of each host
  kubeadm.ha.internal.host_prepared:
    settings: "{{ __site_host_settings | default(lookup('kubeadm.ha.host_settings', cluster_plan_check.collection)) | string }}"
    plan: "{{ __site_given | default(cluster_plan_made.given) }}"
  vars:
    ansible_pipelining: true # the settings have passwords
  changed_when: false # the record is for the next run, and changes nothing on the host
