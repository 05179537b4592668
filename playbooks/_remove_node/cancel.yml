---
# These plays do nothing, unless tasks/keep_node.yml has run.
- name: Restore the load balancers if the host stays
  hosts: remove_node_restore
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Change only the list of servers
      ansible.builtin.import_role:
        name: kubeadm.ha.load_balancer
        tasks_from: _servers
      vars:
        __load_balancer_without: []

- name: Stop if the host stays
  hosts: remove_node_drain:remove_node_member
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Report the error
      ansible.builtin.fail:
        msg: "{{ remove_node_error }}"
      when: remove_node_error is defined
