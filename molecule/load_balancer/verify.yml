---
- name: Check that each load balancer can serve the address alone
  hosts: load_balancers
  gather_facts: false
  serial: 1
  tasks:
    - name: Stop HAProxy
      ansible.builtin.systemd_service:
        name: haproxy
        state: stopped

    - name: Connect to the address, which the other host has now
      ansible.builtin.wait_for:
        host: 10.210.0.10
        port: 6443
        timeout: 30

    - name: Start HAProxy
      ansible.builtin.systemd_service:
        name: haproxy
        state: started
