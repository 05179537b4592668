---
- name: Install HAProxy
  kubeadm.ha.host_packages:
    name: "{{ load_balancer_packages }}"
    use: "{{ load_balancer_package_manager }}"
  register: __load_balancer_installed

- name: Let HAProxy use all ports with SELinux
  kubeadm.ha.node_settings:
    selinux_booleans: [haproxy_connect_any]
  when: __load_balancer_is_red_hat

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
