---
- name: Run kubeadm init
  kubeadm.ha.kubeadm_init:
    version: "{{ control_plane_init_version }}"
    node_ip: "{{ control_plane_init_node_ip }}"
    cluster: "{{ control_plane_init_cluster }}"
    node: "{{ control_plane_init_node }}"
    kubelet: "{{ control_plane_init_kubelet }}"
    kube_proxy: "{{ control_plane_init_kube_proxy }}"
    skip_phases: "{{ control_plane_init_skip_phases }}"
    phases: "{{ __control_plane_init_phases | default([]) }}" # from recover.yml
    additions: "{{ __control_plane_init_additions | default({}) }}" # from the plan
    ignore_preflight_errors: "{{ control_plane_init_ignore_preflight_errors }}"
    patches: "{{ control_plane_init_patches }}"
    kubelet_patch: "{{ cluster_node_kubelet_configuration | default({}, true) }}"
    kubelet_defaults: "{{ __control_plane_init_plan.kubelet_defaults | default(omit) }}" # from the plan
