---
- name: Keep cluster DNS available during the drain
  kubeadm.ha.cluster_dns:
    nodes: "{{ __drain.nodes }}"
    after_drains: true
  delegate_to: "{{ __drain.api_host }}"
  run_once: true
