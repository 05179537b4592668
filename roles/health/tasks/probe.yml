---
- name: probe | Run the probe pods, and leave each error to the report
  ignore_errors: true # noqa: ignore-errors
  ignore_unreachable: true
  vars:
    __health_answers: "{{ health_observation }}.api.answers"
    __health_api_host: >-
      {{ (health_control_plane | map('extract', hostvars) | selectattr(__health_answers, 'defined') | selectattr(__health_answers)
      | map(attribute='inventory_hostname') | list
      + health_outside | selectattr('api.answers', 'defined') | selectattr('api.answers') | map(attribute='item') | list) | first | default('') }}
    __health_node: "{{ lookup('ansible.builtin.vars', health_observation).node_name | default('') }}"
  block:
    - name: probe | Start a pod on each node
      kubeadm.ha.internal.pod_probe:
        step: start
        nodes: "{{ ansible_play_hosts | map('extract', hostvars) | map(attribute=health_observation ~ '.node_name', default='') | list }}"
        timeout_seconds: 45
      delegate_to: "{{ __health_api_host or 'localhost' }}"
      run_once: true
      register: __health_started
      when: __health_api_host is truthy

    - name: probe | Send requests from the pod
      kubeadm.ha.internal.pod_probe:
        step: try
        pod: "{{ __health_started.pods[__health_node] }}"
        timeout_seconds: 10
      register: __health_tried
      when: __health_node in __health_started.pods | default({})

    - name: probe | Delete the probe pods
      kubeadm.ha.internal.pod_probe:
        step: end
        name: "{{ __health_started.name }}"
      delegate_to: "{{ __health_api_host or 'localhost' }}"
      run_once: true
      register: __health_ended
      when: __health_started.name is defined
