---
# __resume_plan is the plan of an upgrade or of reboots.
- name: Finish the nodes at which an earlier run has stopped
  hosts: "{{ lookup('kubeadm.ha.operation', turns='resumed') }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    hook_node: "{{ __resume_plan.names[inventory_hostname] }}"
    hook_control_plane: "{{ __resume_plan.api_host }}"
  tasks:
    - name: Wait until the node is Ready, because the probe leaves out other nodes
      kubeadm.ha.node_ready:
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"

    - name: Test the node with a probe pod
      ansible.builtin.include_tasks: tasks/probe.yml
      vars:
        __probe_node: "{{ hook_node }}"
        __probe:
          api_host: "{{ __resume_plan.api_host }}"
          nodes: "{{ ansible_play_batch | map('extract', __resume_plan.names) | list }}"

    - name: Uncordon the node
      kubeadm.ha.node_drain:
        name: "{{ hook_node }}"
        state: schedulable
        owner: reboot # it may also remove the cordon of an upgrade or a removal
      delegate_to: "{{ __resume_plan.api_host }}"

    - name: Repeat the hooks that have not succeeded
      ansible.builtin.include_tasks: tasks/hook.yml
      loop: "{{ __resume_plan.turns.resumed[inventory_hostname].hooks }}"
      loop_control:
        loop_var: __hook
      vars:
        __hook_files: "{{ __resume_plan.hooks[inventory_hostname] | default({}) }}"
        hook_operation: "{{ __resume_plan.turns.resumed[inventory_hostname].operation }}"
