---
- name: Check that each load balancer can serve the address alone
  hosts: spare
  gather_facts: false
  serial: 1
  tasks:
    - name: Stop HAProxy
      ansible.builtin.systemd_service:
        name: haproxy
        state: stopped

    - name: Ask the API server through the address, which the other host has now
      ansible.builtin.uri:
        url: https://10.210.0.10:6443/readyz
        validate_certs: false # the cluster has another endpoint
        use_proxy: false
        timeout: 3
      register: answer
      until: answer is succeeded
      retries: 15
      delay: 1

    - name: Start HAProxy
      ansible.builtin.systemd_service:
        name: haproxy
        state: started
