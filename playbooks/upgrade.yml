---
- name: Refuse an inventory with other groups
  ansible.builtin.import_playbook: phases/no_hosts.yml

- name: Plan
  hosts: etcd:control_plane:workers
  gather_facts: false
  vars:
    cluster_plan_control_plane: "{{ groups.control_plane | default([]) }}"
    cluster_plan_workers: "{{ groups.workers | default([]) }}"
    cluster_plan_load_balancers: "{{ groups.load_balancers | default([]) }}"
    cluster_plan_etcd: "{{ groups.etcd | default([]) }}"
  tasks:
    - name: Refuse tags
      ansible.builtin.import_tasks: tasks/refuse_tags.yml
      tags: always

    - name: Look at every host
      ansible.builtin.import_role:
        name: kubeadm.ha.cluster_plan
        tasks_from: look
        rolespec_validate: false # it would run on each host before the variables are checked

    - name: Plan the upgrade
      ansible.builtin.import_role:
        name: kubeadm.ha.upgrade
      vars:
        upgrade_control_plane: "{{ cluster_plan_control_plane }}"
        upgrade_workers: "{{ cluster_plan_workers }}"
        upgrade_load_balancers: "{{ cluster_plan_load_balancers }}"
        upgrade_etcd: "{{ cluster_plan_etcd }}"
        upgrade_observation: __cluster_plan_observation
        upgrade_outside: "{{ __cluster_plan_outside.results }}"

    - name: End a run in check mode
      when: ansible_check_mode # then no other play has a host
      block:
        - &result
          name: Return the plan and the duration to AWX and other programs
          ansible.builtin.set_stats:
            data:
              upgrade_result: "{{ upgrade_made | combine({'seconds': now().strftime('%s') | int - upgrade_made.began_at | int}) }}"
          run_once: true

- name: Check the new container runtime on all hosts before the first change
  hosts: upgrade_runtime
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Download it, and check its configuration
      ansible.builtin.import_role:
        name: kubeadm.ha.container_runtime
        tasks_from: check
      vars: &runtime
        container_runtime_version: "{{ upgrade_made.runtimes[inventory_hostname] | default('') }}"
        container_runtime_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"
        container_runtime_install_packages: "{{ container_runtime_name == 'crio' and inventory_hostname in upgrade_made.runtimes }}"

- name: Import the images of the bundle on all hosts before the first change
  hosts: upgrade_images
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Copy those that the host lacks, and pin them
      kubeadm.ha.bundle_images: &images
        files: "{{ upgrade_made.images[inventory_hostname] }}"
        socket: "{{ cluster_cri_socket | default(omit, true) }}"

- name: Take a snapshot
  hosts: upgrade_snapshot
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Save what etcd holds before the first change
      kubeadm.ha.etcd_snapshot:
        dest: "{{ upgrade_made.snapshot }}"
        endpoints: "{{ upgrade_made.external_etcd.endpoints | default(omit) }}"
        ca_file: "{{ upgrade_made.external_etcd.caFile | default(omit) }}"
        cert_file: "{{ upgrade_made.external_etcd.certFile | default(omit) }}"
        key_file: "{{ upgrade_made.external_etcd.keyFile | default(omit) }}"
      loop: "{{ upgrade_made.snapshot_hosts }}"
      delegate_to: "{{ item }}"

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
          kubeadm.ha.cluster_health: &health
            endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
            nodes: "{{ upgrade_made.control_planes }}"
            members: "{{ upgrade_made.members }}"
            external_etcd: "{{ upgrade_made.external_etcd }}"
          delegate_to: "{{ upgrade_made.api_host }}"

        - name: Restart the member
          kubeadm.ha.etcd_image:
            image: "{{ upgrade_made.etcd_images[inventory_hostname] }}"
      rescue: &advice
        - name: End the run with the error, and with the command for a rollback
          ansible.builtin.fail:
            msg: "{{ ansible_failed_result.msg | default('The upgrade has stopped.') }}\n{{ upgrade_made.rollback }}"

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
          kubeadm.ha.cluster_health: *health
          delegate_to: "{{ upgrade_made.api_host }}"

        - name: Install kubeadm, kubelet and kubectl
          ansible.builtin.import_role:
            name: kubeadm.ha.kubernetes_packages
          vars:
            kubernetes_packages_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"

        - name: Upgrade the container runtime, and configure it for this version
          ansible.builtin.import_role:
            name: kubeadm.ha.container_runtime
          vars: *runtime

        - name: Run the new kubelet and etcd
          ansible.builtin.import_role:
            name: kubeadm.ha.etcd
          vars:
            etcd_hosts: "{{ upgrade_made.etcd_hosts }}"
            etcd_packages: [] # the host has them
            etcd_endpoints: "{{ upgrade_made.external_etcd.endpoints }}"
      rescue: *advice

- name: Upgrade the control plane pods to the first version, one host at a time
  hosts: upgrade_round_1
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  order: sorted # after an interruption, the next run continues with the same host
  serial: 1
  max_fail_percentage: 0
  vars:
    upgrade_version: "{{ upgrade_made.path[0] }}"
  tasks: &round
    - name: Upgrade the host, or say how to roll back
      block:
        - name: Wait until all control planes are healthy
          kubeadm.ha.cluster_health: *health

        - name: Install this version of kubeadm
          ansible.builtin.import_role:
            name: kubeadm.ha.kubernetes_packages
          vars:
            kubernetes_packages_version: "v{{ upgrade_version }}"
            kubernetes_packages_only_kubeadm: true
            kubernetes_packages_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"

        - name: Import images of the bundle that the kubelet has deleted meanwhile
          kubeadm.ha.bundle_images: *images
          when: inventory_hostname in upgrade_made.images

        - name: Upgrade the control plane pods
          kubeadm.ha.kubeadm_upgrade:
            version: "{{ upgrade_version }}"
            ignore_preflight_errors: "{{ cluster_kubeadm_ignore_preflight_errors | default([]) }}"
      rescue: *advice

- name: Upgrade the control plane pods to the second version, one host at a time
  hosts: upgrade_round_2
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  vars:
    upgrade_version: "{{ upgrade_made.path[1] }}"
  tasks: *round

- name: Upgrade the control plane pods to the third version, one host at a time
  hosts: upgrade_round_3
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  vars:
    upgrade_version: "{{ upgrade_made.path[2] }}"
  tasks: *round

- name: Upgrade the kubelets of the control planes, one host at a time
  hosts: upgrade_control_plane
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks: &kubelet
    - name: Upgrade the nodes, or say how to roll back
      block:
        - name: Wait until all control planes are healthy
          kubeadm.ha.cluster_health:
            <<: *health
            leaders: true # a new kubelet restarts the static pods of its host
            drains: "{{ ansible_play_batch | select('in', upgrade_made.names) | map('extract', upgrade_made.names) | list }}"
          delegate_to: "{{ upgrade_made.api_host }}"
          run_once: true
          register: __upgrade_before

        - name: Let cluster DNS survive the drain
          kubeadm.ha.cluster_dns:
            nodes: "{{ upgrade_made.nodes }}"
            after_drains: "{{ upgrade_made.kubelets is truthy }}"
          delegate_to: "{{ upgrade_made.api_host }}"
          run_once: true

        - name: Upgrade the node, and uncordon it in any case
          block:
            - name: Drain the node
              kubeadm.ha.node_drain:
                name: "{{ upgrade_made.names[inventory_hostname] }}"
                timeout_seconds: "{{ upgrade_drain_timeout_seconds | default(omit) }}"
              delegate_to: "{{ upgrade_made.api_host }}"

            - name: Install kubeadm
              ansible.builtin.import_role:
                name: kubeadm.ha.kubernetes_packages
              vars:
                kubernetes_packages_only_kubeadm: true
                kubernetes_packages_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"

            - name: Upgrade the container runtime, and configure it for this version
              ansible.builtin.import_role:
                name: kubeadm.ha.container_runtime
              vars: *runtime

            - name: Wait until the node is Ready with the new container runtime
              kubeadm.ha.node_ready:
                endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
                runtime_version: "{{ upgrade_made.runtimes[inventory_hostname] }}"
              # An old kubelet may not work with it. Then the wait for the new kubelet follows.
              when: >-
                inventory_hostname in upgrade_made.runtimes and upgrade_made.names[inventory_hostname] in upgrade_made.nodes
                and upgrade_made.kubelets[inventory_hostname] is version('v1.23', '>=')

            # If the host reboots after the installation, it starts the new kubelet. So its configuration comes first.
            - name: Configure the new kubelet
              kubeadm.ha.kubelet_upgrade:
                version: "{{ cluster_kubernetes_version }}"
                endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
                restart: false

            - name: Install kubelet and kubectl
              ansible.builtin.import_role:
                name: kubeadm.ha.kubernetes_packages
              vars:
                kubernetes_packages_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"

            - name: Run the new kubelet
              kubeadm.ha.kubelet_upgrade:
                version: "{{ cluster_kubernetes_version }}"
                endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
          always:
            - name: Uncordon the node, unless it was cordoned before
              kubeadm.ha.node_drain:
                name: "{{ upgrade_made.names[inventory_hostname] }}"
                state: schedulable
              delegate_to: "{{ upgrade_made.api_host }}"

        - name: Wait until the workloads of the evicted pods are available again
          kubeadm.ha.cluster_health:
            endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
            workloads: "{{ __upgrade_before.workloads }}"
            ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
            timeout_seconds: "{{ upgrade_drain_timeout_seconds | default(300) }}"
          delegate_to: "{{ upgrade_made.api_host }}"
          run_once: true
          when: __upgrade_before.workloads is truthy
      rescue: *advice

- name: Upgrade the workers in batches
  hosts: upgrade_workers
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  order: sorted
  serial: "{{ (groups.upgrade_workers | default([]) | map('extract', hostvars, 'upgrade_made') | first | default({'batch': 1})).batch }}"
  any_errors_fatal: true
  tasks: *kubelet

# kubeadm has renewed admin.conf, which kube-vip reads only when it starts.
- name: Restart what runs with former certificates, one host after the other
  hosts: upgrade_static_pods
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Restart them, or say how to roll back
      block:
        - name: Restart static pods
          kubeadm.ha.static_pod_restart:
      rescue: *advice

- name: Release the images of the former version
  hosts: upgrade_old_images
  gather_facts: false
  tasks:
    - name: Let the kubelet delete them when it needs the space
      kubeadm.ha.bundle_images:
        files: "{{ upgrade_made.lasting_images[inventory_hostname] }}"
        socket: "{{ cluster_cri_socket | default(omit, true) }}"
        exclusive: true

- name: Verify
  hosts: upgrade_end
  gather_facts: false
  tasks:
    - name: Verify the cluster, or say how to roll back
      block:
        - name: Uncordon nodes that an interrupted run left cordoned
          kubeadm.ha.node_drain:
            name: "{{ item }}"
            state: schedulable
          loop: "{{ upgrade_made.cordoned }}"
          delegate_to: "{{ upgrade_made.api_host }}"

        - name: Spread cluster DNS over several nodes
          kubeadm.ha.cluster_dns:
            nodes: "{{ upgrade_made.nodes }}"
            after_drains: "{{ upgrade_made.kubelets is truthy }}"
          delegate_to: "{{ upgrade_made.api_host }}"

        - name: Wait until everything is healthy that was healthy before
          kubeadm.ha.cluster_health:
            endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
            nodes: "{{ upgrade_made.nodes }}"
            members: "{{ upgrade_made.members }}"
            external_etcd: "{{ upgrade_made.external_etcd }}"
            works: true
            ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
          delegate_to: "{{ upgrade_made.api_host }}"
          register: __upgrade_after

        - name: Print a summary
          ansible.builtin.debug:
            msg: "{{ lookup('ansible.builtin.template', 'upgrade_summary.j2').splitlines() }}"

        - *result
      rescue: *advice
