---
- name: Install the encryption library
  kubeadm.ha.host_packages:
    name: python3-cryptography
  loop: "{{ [inventory_hostname, __removal.heir] if __removal.heir else [] }}"
  delegate_to: "{{ item }}"

- name: Copy the snapshots for a rollback, and the key of etcd's CA
  ansible.builtin.include_tasks: copy_backup.yml
  loop: "{{ __removal.files_for_heir }}"
  loop_control:
    loop_var: __path
  vars:
    __backup: {kind: file, name: "{{ __path }}"}

- name: Find the local backups that can be read
  kubeadm.ha.internal.latest_snapshot:
    step: look
    src: ""
  register: __backups
  when: __removal.heir is truthy and __removal.role == 'control plane'

- name: Copy the local backups, the newest one first
  ansible.builtin.include_tasks: copy_backup.yml
  loop: "{{ __backups.local | default([]) | reverse | list }}"
  loop_control:
    loop_var: __path
  vars:
    __backup: {kind: timer, name: "{{ __path }}"}

- name: Hand over the virtual IP of kube-vip
  kubeadm.ha.kube_vip_handover:
  ignore_unreachable: true # then the address moves by itself
  when: hostvars[__removal.api_host].cluster_virtual_ip_provider | default('') == 'kube-vip'
