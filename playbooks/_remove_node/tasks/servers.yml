---
- name: Change only the list of servers
  ansible.builtin.include_role:
    name: kubeadm.ha.load_balancer
    tasks_from: _servers
    rolespec_validate: false
    apply:
      delegate_to: "{{ __load_balancer_host }}"
  loop: "{{ __removal.balancers }}"
  loop_control:
    loop_var: __load_balancer_host
