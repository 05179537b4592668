---
- name: Prepare the hosts as images for pools
  hosts: plan_pool_image
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    __site_plan: "{{ __pool_image_made }}"
  tasks:
    - name: Prepare the host like a worker
      ansible.builtin.import_tasks: ../_site/tasks/prepare.yml

    - name: Install the service that joins a pool
      kubeadm.ha.service_config:
        name: pool-join.service
        files:
          - path: /opt/kubeadm-ha/pool_join.py
            content: "{{ lookup('ansible.builtin.file', '../files/pool_join.py', rstrip=false) }}"
          - path: /etc/systemd/system/pool-join.service
            content: "{{ lookup('ansible.builtin.template', 'pool-join.service.j2') }}"
          - path: /etc/systemd/system/bridge-network.service.d/pool.conf
            content: |
              # Written by kubeadm.ha. pool-join.service writes this file when the machine has its name.
              [Service]
              EnvironmentFile=-/etc/kubeadm-ha-pool/node.env
        enabled: true

    - name: Prepare the pod network
      ansible.builtin.import_role:
        name: kubeadm.ha.cni
      vars:
        cni_node_name: ${POOL_NODE}
        cni_endpoint: ${POOL_ENDPOINT}

    - name: Remove the identity of the machine
      kubeadm.ha.internal.pool_identity:

    - name: Say what follows
      ansible.builtin.debug:
        msg: Shut {{ inventory_hostname }} down, and make the image from its disk. Do not boot it before that.
      when: not ansible_check_mode
