---
# Takes one batch of hosts out of service and back, for an upgrade or a reboot. drain.yml describes the variable __drain.
# __drain_work is the task file with the work in between, relative to this folder.
- name: Wait until the cluster can spare the hosts
  ansible.builtin.import_tasks: wait_before_drain.yml
  vars:
    __drain_nodes_return: true

- name: Run the hook before_drain
  ansible.builtin.import_tasks: hook_before_drain.yml

- name: Keep cluster DNS available
  ansible.builtin.import_tasks: protect_dns.yml

- name: Drain the node, work on it, and test it
  block:
    - name: Cordon and drain the node
      ansible.builtin.import_tasks: drain.yml

    - name: Keep the node cordoned from here on, until it has passed its probe
      ansible.builtin.set_fact:
        __probe_is_due: true

    - name: Upgrade or reboot the host
      ansible.builtin.include_tasks: "{{ __drain_work }}"

    - name: Test the node with a probe pod
      ansible.builtin.import_tasks: probe_drained_node.yml
  always:
    - name: Uncordon the node, unless it still has to pass its probe
      ansible.builtin.import_tasks: uncordon.yml

- name: Wait until the evicted workloads are available again
  ansible.builtin.import_tasks: wait_for_workloads.yml

- name: Run the hook after_node
  ansible.builtin.import_tasks: hook_after_node.yml
