---
- name: Let the next run find the hosts that this one leaves
  hosts: reboot_postponed
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Create a file that the reboot deletes
      ansible.builtin.file:
        path: /run/kubeadm.ha-reboot
        state: touch
        mode: "0644"

- name: Reboot etcd hosts and control planes, one at a time
  hosts: "{{ lookup('kubeadm.ha.operation', turns='servers') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks: &host
    - name: Drain and reboot the hosts
      ansible.builtin.import_tasks: ../_shared/tasks/drain_and_return.yml
      vars:
        __drain_work: ../../_reboot/tasks/reboot_node.yml
        __drain: >-
          {{ dict(reboot_made, owner='reboot', healthy=reboot_made.nodes, seconds=reboot_drain_timeout_seconds | default(300)) }}

- name: Reboot the workers in batches
  hosts: "{{ lookup('kubeadm.ha.operation', turns='workers') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  serial: "{{ lookup('kubeadm.ha.operation', turns='sizes') }}"
  any_errors_fatal: true
  tasks: *host
