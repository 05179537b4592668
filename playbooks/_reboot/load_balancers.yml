---
- name: Reboot the load balancers, one at a time, the holder of the virtual IP last
  hosts: "{{ lookup('kubeadm.ha.operation', turns='load_balancers') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: End a run that has lost a host or its lease
      kubeadm.ha.internal.operation:
        step: gate

    - name: Wait until the endpoint and the cluster are healthy
      ansible.builtin.import_tasks: tasks/wait_until_healthy.yml

    - name: Reboot the host
      ansible.builtin.import_tasks: tasks/reboot_node.yml
