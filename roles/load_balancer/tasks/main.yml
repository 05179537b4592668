---
- name: Install HAProxy
  ansible.builtin.package:
    name: "{{ load_balancer_packages }}"
    use: "{{ load_balancer_package_manager }}"
  module_defaults:
    ansible.builtin.apt:
      cache_valid_time: 86400
      fail_on_autoremove: true # never remove other packages

- name: Configure HAProxy
  kubeadm.ha.service_config:
    name: haproxy.service
    files:
      - path: /etc/haproxy/haproxy.cfg
        content: |
          {{ __load_balancer_settings }}
          global
              description {{ __load_balancer_description }}
        validate: [haproxy, -c, -f, "%s"]
    enabled: true
    started: true
    on_change: reload
    listens_on: "{{ load_balancer_probe }}"
    reports:
      socket: "{{ __load_balancer_socket }}"
      request: show info
      answer: "description: {{ __load_balancer_description }}"
