---
- name: Wait until HAProxy listens
  kubeadm.ha.service_config:
    name: haproxy.service
    files: []
    started: true
    listens_on: "{{ load_balancer_probe }}"

- name: Wait until the host can hold the virtual IP
  when: load_balancer_monitor_port | int > 0
  block:
    - name: Wait until HAProxy has an API server
      ansible.builtin.uri:
        url: http://127.0.0.1:{{ load_balancer_monitor_port }}/
        use_proxy: false
        validate_certs: false # otherwise Ansible loads the CAs also for HTTP, which fails with some versions of OpenSSL
      register: __load_balancer_answer
      until: __load_balancer_answer.status == 200
      retries: 30
      delay: 2
      ignore_errors: true # the next task fails

    - name: Fail if HAProxy has no API server
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }}: HAProxy: found no working API server for a minute
          ({{ __load_balancer_answer.msg | default('no answer') }}), expected one [EndpointUnreachable]. See
          `journalctl -u haproxy` on this host, and check that it reaches the control planes. Then run the same command again.
      when: __load_balancer_answer is failed

    - name: Wait until keepalived runs
      kubeadm.ha.service_config:
        name: keepalived.service
        files: []
        started: true
