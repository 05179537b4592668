---
- name: Pull a newer patch release of etcd for members that are too old for the next minor version
  hosts: upgrade_old_etcd:upgrade_old_etcd_last
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Pull the image on all hosts before the first restart
      kubeadm.ha.etcd_image:
        image: "{{ upgrade_made.etcd_images[inventory_hostname] }}"
        restart: false

- name: Restart these members with it, one at a time, the leader last
  hosts: upgrade_old_etcd:upgrade_old_etcd_last
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Restart the member, or say how to roll back
      block:
        - name: Wait until all control planes and etcd members are healthy
          ansible.builtin.import_tasks: tasks/wait_until_healthy.yml
          delegate_to: "{{ upgrade_made.api_host }}"

        - name: Restart the member
          kubeadm.ha.etcd_image:
            image: "{{ upgrade_made.etcd_images[inventory_hostname] }}"
      rescue:
        - name: End the run with the command for a rollback
          ansible.builtin.import_tasks: tasks/advise_rollback.yml

- name: Upgrade the etcd hosts, one at a time, the leader last
  hosts: upgrade_etcd:upgrade_etcd_last
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Upgrade the host, or say how to roll back
      block:
        - name: Wait until all control planes and etcd members are healthy
          ansible.builtin.import_tasks: tasks/wait_until_healthy.yml
          delegate_to: "{{ upgrade_made.api_host }}"

        - name: Check that etcd can spare the member, which a new kubelet or runtime can restart
          kubeadm.ha.before_shutdown:
          check_mode: true

        - name: Install kubeadm, kubelet and kubectl
          ansible.builtin.import_role:
            name: kubeadm.ha.kubernetes_packages
          vars:
            kubernetes_packages_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"

        - name: Upgrade the container runtime, and configure it for this version
          ansible.builtin.import_tasks: tasks/container_runtime.yml

        - name: Run the new kubelet and etcd
          ansible.builtin.import_role:
            name: kubeadm.ha.etcd
          vars:
            etcd_hosts: "{{ upgrade_made.etcd_hosts }}"
            etcd_packages: [] # the host has them
            etcd_endpoints: "{{ upgrade_made.external_etcd.endpoints }}"
      rescue:
        - name: End the run with the command for a rollback
          ansible.builtin.import_tasks: tasks/advise_rollback.yml
