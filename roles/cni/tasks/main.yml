---
- name: Configure the network bridge
  ansible.builtin.include_tasks: bridge.yml
  when: cni_network == 'bridge' or __cni_keeps_bridge | default(false) # other networks run in pods
