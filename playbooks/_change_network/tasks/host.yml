---
# Lets the host carry the pod networks in __networks. __stage selects the rules of its firewall.
- name: Keep NetworkManager away from the interfaces of the pod network
  ansible.builtin.import_role:
    name: kubeadm.ha.preflight
    tasks_from: _interfaces
  vars:
    __preflight_networks: "{{ __networks }}"

- name: Let the firewall follow the pod network
  ansible.builtin.import_tasks: ../../_site/tasks/firewall.yml
  vars:
    __site_plan:
      hosts: "{{ {inventory_hostname: {'firewall': change_network_made.firewalls[inventory_hostname][__stage]}} }}"
  when: inventory_hostname in change_network_made.firewalls
