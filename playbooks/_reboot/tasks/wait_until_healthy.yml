---
- name: Wait until everything is healthy that was healthy before
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    nodes: "{{ reboot_made.nodes }}"
    members: "{{ reboot_made.members }}"
    external_etcd: "{{ reboot_made.external_etcd }}"
    leaders: "{{ __reboot_awaits_leaders | default(omit) }}"
    timeout_seconds: 300
  delegate_to: "{{ reboot_made.api_host }}"
