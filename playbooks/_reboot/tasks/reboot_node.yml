---
- name: Hand over the virtual IP
  ansible.builtin.include_tasks: ../../_shared/tasks/hand_over_virtual_ip.yml
  vars:
    __handover_address: "{{ reboot_made.virtual_ip.address }}"
  when: inventory_hostname in reboot_made.hands_over

- name: Update and reboot the host
  ansible.builtin.import_tasks: update_and_reboot.yml

- name: Wait until the node is Ready again
  kubeadm.ha.node_ready:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
  when: reboot_made.names[inventory_hostname] | default('') in reboot_made.nodes

- name: Wait until the load balancer can take over
  ansible.builtin.include_role:
    name: kubeadm.ha.load_balancer
    tasks_from: _serving
  when: "'load_balancers' in group_names"
