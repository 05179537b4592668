---
- name: Change the mode of kube-proxy on the node, or restore the former mode
  vars:
    __probe_node: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
    __probe:
      api_host: "{{ cluster_plan_made.api_host }}"
      nodes: ["{{ __probe_node }}"]
  block:
    - name: Replace the pod of kube-proxy
      kubeadm.ha.internal.kube_proxy_mode: &restart
        step: restart
        node: "{{ __probe_node }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      register: __site_proxy_pod

    - name: Remove the rules of other modes, and test a Service # noqa: no-handler
      kubeadm.ha.internal.kube_proxy_mode: &clean
        step: clean
        node: "{{ __probe_node }}"
      when: __site_proxy_pod is changed # the DaemonSet can leave a node out

    - name: Test Services from a probe pod # noqa: no-handler
      ansible.builtin.import_tasks: ../../_shared/tasks/probe.yml
      when: __site_proxy_pod is changed

  rescue:
    - name: Restore the former configuration of kube-proxy
      kubeadm.ha.internal.kube_proxy_mode:
        step: undo
      delegate_to: "{{ cluster_plan_made.api_host }}"

    - name: Replace the failed pod of kube-proxy
      kubeadm.ha.internal.kube_proxy_mode: *restart
      delegate_to: "{{ cluster_plan_made.api_host }}"

    - name: Remove the rules of the failed mode, and test a Service
      kubeadm.ha.internal.kube_proxy_mode: *clean

    - name: Stop before the next node
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }}: mode of kube-proxy: found a failure with the new configuration, expected working
          Services [ProxyMode]. This node and the ConfigMap have the former one again, and the node reaches a Service.
          Correct the cause above, or set the former mode in the inventory. In both cases, run site.yml again, which gives all
          nodes the same mode.

- name: Record that the node works with the new mode
  kubeadm.ha.internal.kube_proxy_mode:
    step: done
    node: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
  delegate_to: "{{ cluster_plan_made.api_host }}"
