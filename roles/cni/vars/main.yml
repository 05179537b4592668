---
__cni_manifests:
  network: "{{ cni_network }}"
  manifests: "{{ cni_manifests }}"
  pod_subnet: "{{ cni_pod_subnet }}"
  kubernetes_version: "{{ __cni_plan.kept_for | default(cni_kubernetes_version, true) }}"
  chart: "{{ __cni_plan.is_chart | default(false) }}"
  paused: "{{ __cni_plan.paused | default(false) }}"
  running_rules: "{{ __cni_plan.rules | default([]) }}"
  enforcer: "{{ __cni_plan.enforcer | default(false) }}"
  instead_of_record: "{{ __cni_plan.instead_of_record | default([]) }}"
  calico_mode: "{{ cluster_calico_mode | default('', true) }}"
  bundle: "{{ cluster_bundle | default('', true) }}"
  node_address: "{{ cni_node_address | bool }}"
