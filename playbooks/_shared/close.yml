---
- name: End the run
  hosts: control_plane:workers:load_balancers:etcd:localhost:!cluster_dead
  gather_facts: false
  tasks:
    - name: Release the lease, and return the result to AWX and other programs
      kubeadm.ha.internal.operation:
        step: close
      delegate_to: localhost
      run_once: true
      register: __operation_closed

    - name: Fail unless the run has done what was asked, or has found nothing wrong
      ansible.builtin.fail:
        msg: "{{ __operation_closed.error }}"
      delegate_to: localhost
      run_once: true
      when: __operation_closed.error is truthy
