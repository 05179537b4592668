---
- name: Install keepalived
  kubeadm.ha.host_packages:
    name: "{{ virtual_ip_packages }}"
    use: "{{ virtual_ip_package_manager }}"
  when: virtual_ip_packages | length > 0

- name: Configure keepalived
  kubeadm.ha.service_config:
    name: keepalived.service
    secrets: "{{ {__virtual_ip_password_file: virtual_ip_password | ternary(__virtual_ip_authentication, '')} }}"
    files:
      - path: "{{ __virtual_ip_check }}"
        content: "{{ lookup('ansible.builtin.file', 'check_haproxy') ~ '\n' }}"
        mode: '0755'
      - path: /etc/keepalived/keepalived.conf
        content: "{{ __virtual_ip_settings }}"
        mode: '0600'
        validate: [keepalived, --config-test, --use-file, "%s"]
    enabled: true
    started: true
    on_change: reload
    runs_as: "{{ __virtual_ip_process }}"
  register: __virtual_ip_kept

- name: Check that exactly one host has the address, and that its port accepts connections
  kubeadm.ha.virtual_ip_info:
    address: "{{ virtual_ip_address.split('/')[0] }}"
    port: "{{ virtual_ip_port }}"
    settle: "{{ __virtual_ip_kept.changed }}"
