---
# The drain of a node that leaves the cluster, step by step. drain.yml describes the variable __drain.
# The node stays cordoned. hook.yml runs the hooks, and keep_node.yml uncordons the node after an error.
- name: Wait until the cluster can spare the node
  ansible.builtin.import_tasks: ../../_shared/tasks/wait_before_drain.yml
  vars:
    __drain_nodes_return: false

- name: Cordon and drain the node
  ansible.builtin.import_tasks: ../../_shared/tasks/drain.yml

- name: Wait until the evicted workloads are available again
  ansible.builtin.import_tasks: ../../_shared/tasks/wait_for_workloads.yml
