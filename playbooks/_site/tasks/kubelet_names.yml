---
- name: Record the names and addresses that kubelet certificates may have
  kubeadm.ha.kubernetes_objects:
    objects: "{{ cluster_plan_made.security.objects }}"
  delegate_to: "{{ cluster_plan_made.api_host }}"
  run_once: true
  when: groups.plan_initialise is not defined
