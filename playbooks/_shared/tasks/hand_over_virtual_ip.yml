---
# At a shutdown or an update, HAProxy can stop while keepalived still has the address.
# After a restart, keepalived stays a backup. Unlike a stop, this leaves nothing to undo if the run ends here.
- name: Find out whether this host has the virtual IP
  kubeadm.ha.virtual_ip_info: &address
    address: "{{ __handover_address }}"
    port: "{{ cluster_load_balancer_port | default(lookup('kubeadm.ha.endpoint').split(':')[-1], true) }}"
  register: __handover_before

- name: Move the address to another load balancer
  when: __handover_before.has_address
  block:
    - name: Let keepalived give the address up
      ansible.builtin.systemd_service:
        name: keepalived.service
        state: restarted

    - name: Wait until one host has the address again
      kubeadm.ha.virtual_ip_info:
        <<: *address
        settle: true
      register: __handover_after

    - name: Stop if no other host has taken it
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }}: virtual IP: found no other host that takes it, expected one [NoStandby]. This host
          keeps running. See the journals of keepalived and HAProxy on the other load balancers, and run the same command again.
      when: __handover_after.has_address
