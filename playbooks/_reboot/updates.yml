---
- name: Install the updates that need no reboot
  hosts: "{{ lookup('kubeadm.ha.operation', turns='in_place') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  serial: "{{ lookup('kubeadm.ha.operation', turns='in_place_sizes') }}"
  max_fail_percentage: 0
  tasks:
    - name: End a run that has lost a host or its lease
      kubeadm.ha.internal.operation:
        step: gate

    - name: Update the packages
      ansible.builtin.import_tasks: tasks/update.yml

    - name: Find out whether an update has asked for a reboot after all
      kubeadm.ha.reboot_info:
      register: __reboot_afterwards

    - name: Keep the error for the end of the run
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }}: updates: found {{ __reboot_afterwards.reasons | join('; ') }}, expected no need for a reboot,
          as in the plan [RebootDue]. The updates are installed. Run the same command again, which drains and reboots the host.
      register: __reboot_pending
      when: __reboot_afterwards.reasons is truthy
      ignore_errors: true # noqa: ignore-errors - the run fails at its end

    - name: Wait until everything is healthy that was healthy before
      ansible.builtin.import_tasks: tasks/wait_until_healthy.yml
      run_once: true
