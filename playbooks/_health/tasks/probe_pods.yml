---
- name: Run the probe pods, and leave each error to the report
  ignore_errors: true # noqa: ignore-errors
  ignore_unreachable: true
  vars:
    __health_answers: __cluster_plan_observation.api.answers
    __health_api_host: >-
      {{ (cluster_plan_control_plane | map('extract', hostvars) | selectattr(__health_answers, 'defined') | selectattr(__health_answers)
      | map(attribute='inventory_hostname') | list
      + __cluster_plan_outside.results | selectattr('api.answers', 'defined') | selectattr('api.answers') | map(attribute='item') | list)
      | first | default('') }}
    __health_node: "{{ __cluster_plan_observation.node_name | default('') }}"
  block:
    - name: Start a pod on each node
      kubeadm.ha.internal.pod_probe:
        step: start
        nodes: "{{ ansible_play_hosts | map('extract', hostvars) | map(attribute='__cluster_plan_observation.node_name', default='') | list }}"
        timeout_seconds: 45
      delegate_to: "{{ __health_api_host or 'localhost' }}"
      run_once: true
      register: __health_started
      when: __health_api_host is truthy

    - name: Send requests from the pod
      kubeadm.ha.internal.pod_probe:
        step: try
        pod: "{{ __health_started.pods[__health_node] }}"
        timeout_seconds: 10
      register: __health_tried
      when: __health_node in __health_started.pods | default({})

    - name: Delete the probe pods
      kubeadm.ha.internal.pod_probe:
        step: end
        name: "{{ __health_started.name }}"
      delegate_to: "{{ __health_api_host or 'localhost' }}"
      run_once: true
      register: __health_ended
      when: __health_started.name is defined
