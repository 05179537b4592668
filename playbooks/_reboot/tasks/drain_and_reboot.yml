---
# The reboot of one batch of hosts, step by step. drain.yml describes the variable __drain.
# drain_and_upgrade.yml has the same steps around its own work.
- name: Wait until the cluster can spare the hosts
  ansible.builtin.import_tasks: ../../_shared/tasks/wait_before_drain.yml
  vars:
    __drain_nodes_return: true

- name: Run the hook before_drain
  ansible.builtin.import_tasks: ../../_shared/tasks/hook_before_drain.yml

- name: Keep cluster DNS available
  ansible.builtin.import_tasks: ../../_shared/tasks/protect_dns.yml

- name: Drain, reboot and test the node
  block:
    - name: Cordon and drain the node
      ansible.builtin.import_tasks: ../../_shared/tasks/drain.yml

    - name: Keep the node cordoned from here on, until it has passed its probe
      ansible.builtin.set_fact:
        __probe_is_due: true

    - name: Reboot the host, and wait until it is back
      ansible.builtin.include_tasks: reboot_node.yml

    - name: Test the node with a probe pod
      ansible.builtin.import_tasks: ../../_shared/tasks/probe_drained_node.yml
  always:
    - name: Uncordon the node, unless it still has to pass its probe
      ansible.builtin.import_tasks: ../../_shared/tasks/uncordon.yml

- name: Wait until the evicted workloads are available again
  ansible.builtin.import_tasks: ../../_shared/tasks/wait_for_workloads.yml

- name: Run the hook after_node
  ansible.builtin.import_tasks: ../../_shared/tasks/hook_after_node.yml
