---
# The node stays cordoned. keep_node.yml uncordons it after an error.
- name: Drain the node
  vars:
    __drain:
      owner: remove_node
      api_host: "{{ __removal.api_host }}"
      names: "{{ __removal.node_names }}"
      healthy: []
      seconds: "{{ __removal_seconds }}"
      ignored: "{{ __removal_ignored }}"
    __drain_nodes_return: false
  block:
    - name: Wait until the cluster can spare the node
      ansible.builtin.import_tasks: ../../_shared/tasks/wait_before_drain.yml

    - name: Cordon and drain the node
      ansible.builtin.import_tasks: ../../_shared/tasks/drain.yml

    - name: Wait until the evicted workloads are available again
      ansible.builtin.import_tasks: ../../_shared/tasks/wait_for_workloads.yml
      when: not __removal_returns # some pods may fit only on this node
