---
- name: Run the user's tasks before the drain
  hosts: remove_node_before_drain
  gather_facts: false
  tasks:
    - name: Run the hook
      ansible.builtin.import_tasks: tasks/hook.yml
      vars:
        __remove_node_hook: before_drain

- name: Remove the control plane from the load balancers
  hosts: remove_node_load_balancers
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Change only the list of servers
      ansible.builtin.import_role:
        name: kubeadm.ha.load_balancer
        tasks_from: _servers
      vars:
        __load_balancer_without: "{{ remove_node_made.backends_before.values() | difference(remove_node_made.backends.values()) }}"

- name: Drain the node
  hosts: remove_node_drain
  gather_facts: false
  tasks:
    - name: Drain the node, or restore the load balancers
      block:
        - name: Evict its pods
          ansible.builtin.import_tasks: tasks/drain_for_removal.yml
          vars:
            __drain:
              owner: remove_node
              api_host: "{{ inventory_hostname }}"
              names: "{{ {inventory_hostname: remove_node_made.node} }}"
              healthy: []
              seconds: "{{ remove_node_drain_timeout_seconds | default(300) }}"
      rescue:
        - name: Keep the node in the cluster
          ansible.builtin.import_tasks: tasks/keep_node.yml
