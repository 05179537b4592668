---
- name: List the certificates of every host
  kubeadm.ha.certificate_info:
  register: __certificates_found
  ignore_unreachable: true # the plan names all hosts that do not answer

- name: Plan their renewal
  kubeadm.ha.internal.certificates_plan:
    scope: "{{ ansible_play_hosts_all }}"
    observation: __certificates_found
    days: "{{ certificates_days }}"
    renew: "{{ certificates_renew }}"
    renewed: "{{ certificates_renewed }}"
    rotate_ca: "{{ certificates_rotate_ca }}"
    rotated: "{{ certificates_rotated }}"
    kubeconfigs: "{{ [certificates_kubeconfig] }}"
    users: "{{ certificates_users }}"
  run_once: true
  register: certificates_made

- name: Put each host into the groups of its steps
  ansible.builtin.group_by:
    key: "{{ item }}"
  loop: "{{ certificates_made.hosts[inventory_hostname].groups if certificates_renew | bool or certificates_rotate_ca else [] }}"
  changed_when: false # changes only the in-memory inventory, not the host
