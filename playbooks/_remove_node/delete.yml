---
- name: Reset the host
  hosts: remove_node_reset # a single host, so an error ends the run without any_errors_fatal, which would also end it below
  gather_facts: false
  ignore_unreachable: true # if the host fails now, the summary reports it
  roles:
    - role: kubeadm.ha.reset
      reset_cluster_id: "{{ remove_node_made.cluster_id }}"
      reset_load_balancer: "{{ remove_node_made.balances }}"

# The Node object still records the hook, so that the next run repeats it.
- name: Run the user's tasks after the host has left
  hosts: remove_node_after_node
  gather_facts: false
  tasks:
    - name: Run the hook
      ansible.builtin.import_tasks: tasks/hook.yml
      vars:
        __remove_node_hook: after_node

- name: Delete the node
  hosts: remove_node_delete
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Delete its Node object
      kubeadm.ha.cluster_node:
        name: "{{ remove_node_made.node }}"
        state: absent
