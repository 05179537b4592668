---
- name: Update and reboot the host
  ansible.builtin.import_role:
    name: kubeadm.ha.reboot
    tasks_from: host

- name: Wait until the node is Ready again
  kubeadm.ha.node_ready:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
  when: reboot_made.names[inventory_hostname] | default('') in reboot_made.nodes
