---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: upgrade
    __operation_plan: _upgrade/tasks/plan.yml

- name: Finish what an earlier run has begun
  ansible.builtin.import_playbook: _shared/resume.yml
  vars:
    __resume_plan: "{{ upgrade_made }}"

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

- name: Pull on all hosts before the first restart
  hosts: upgrade_round_1:upgrade_control_plane:upgrade_workers:upgrade_etcd:upgrade_etcd_last:upgrade_network_first:upgrade_network_last
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Pull the images
      kubeadm.ha.internal.upgrade_settings:
        step: pull
        images: "{{ upgrade_made.pulls[inventory_hostname] }}"
        ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
      when: inventory_hostname in upgrade_made.pulls

- name: Check the settings before the first restart
  hosts: upgrade_round_1:upgrade_round_2:upgrade_round_3
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Ask the new programs about the flags, and keep changes by hand
      kubeadm.ha.internal.upgrade_settings:
        questions: "{{ upgrade_made.questions[inventory_hostname] | default([]) }}"
        patches: "{{ cluster_patches | to_json if cluster_patches | default({}, true) else omit }}"
        ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
      throttle: 1 # they write the same ConfigMap

- name: Download on all hosts before the first restart
  hosts: upgrade_round_1:upgrade_control_plane:upgrade_workers:upgrade_etcd:upgrade_etcd_last
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Download the binaries
      ansible.builtin.import_role:
        name: kubeadm.ha.kubernetes_packages
        tasks_from: _download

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
      when: upgrade_made.snapshot_public_key is falsy

    - name: Encrypt it if the inventory has a public key
      delegate_to: "{{ upgrade_made.api_host }}"
      when: upgrade_made.snapshot_public_key is truthy
      block:
        - name: Install the encryption library
          kubeadm.ha.host_packages:
            name: python3-cryptography
            use: "{{ upgrade_made.package_managers[upgrade_made.api_host] }}"
          environment: >-
            {{ hostvars[upgrade_made.api_host].cluster_proxy
            | default(cluster_proxy | default({}, true), true) | kubeadm.ha.proxy_environment }}

        - name: Take an encrypted snapshot before the first change
          kubeadm.ha.cluster_snapshot:
            dest: "{{ upgrade_made.snapshot }}"
            public_key: "{{ upgrade_made.snapshot_public_key }}"

    - name: Delete the oldest snapshots of earlier upgrades
      ansible.builtin.file:
        path: "{{ item.1 }}"
        state: absent
      loop: "{{ upgrade_made.obsolete_snapshots | dict2items | subelements('value') }}"
      loop_control:
        label: "{{ item.1 }}"
      delegate_to: "{{ item.0.key }}"

- name: Upgrade kube-vip and the pod network
  ansible.builtin.import_playbook: _upgrade/network.yml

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

        - name: Check that etcd can spare the member, which a new kubelet or runtime can restart
          kubeadm.ha.before_shutdown:
          check_mode: true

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
            __kubernetes_packages_kubelet_follows: true
            kubernetes_packages_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"

        - name: Import images of the bundle that the kubelet has deleted meanwhile
          kubeadm.ha.bundle_images: *images
          when: inventory_hostname in upgrade_made.images

        - name: Write the files that have waited for a restart
          kubeadm.ha.control_plane_files:
            files: "{{ upgrade_made.files[inventory_hostname] }}"
          when: inventory_hostname in upgrade_made.files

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

- name: Keep changes by hand of CoreDNS and kube-proxy
  hosts: upgrade_end
  gather_facts: false
  tasks:
    - name: Apply the manual changes of CoreDNS and kube-proxy again
      kubeadm.ha.internal.upgrade_settings:
        step: end
      delegate_to: "{{ upgrade_made.api_host }}"

# The plan has counted the pods of each node as they are before the first drain.
- name: Give their defaults to kubelets that keep their version, one at a time
  hosts: upgrade_kubelet_defaults
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  vars:
    __upgrade_kubelet: "{{ upgrade_made.protections.kubelet_defaults.options[inventory_hostname] }}"
  tasks:
    - name: Restart the kubelet with reservations and times for a shutdown
      kubeadm.ha.kubelet_settings:
        configuration: "{{ __upgrade_kubelet.configuration }}"
        defaults: "{{ __upgrade_kubelet.defaults }}"
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
      when: __upgrade_kubelet.configuration is defined

- name: Upgrade the kubelets of the control planes, one host at a time
  hosts: "{{ lookup('kubeadm.ha.operation', turns='servers') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks: &kubelet
    - name: Upgrade the nodes, or say how to roll back
      block:
        - name: Drain and upgrade the hosts
          ansible.builtin.import_tasks: _upgrade/tasks/drain_and_upgrade.yml
          vars:
            __drain: >-
              {{ dict(upgrade_made, owner='upgrade', healthy=upgrade_made.control_planes, seconds=upgrade_drain_timeout_seconds | default(300)) }}
      rescue: *advice

- name: Upgrade the workers in batches
  hosts: "{{ lookup('kubeadm.ha.operation', turns='workers') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  serial: "{{ lookup('kubeadm.ha.operation', turns='sizes') }}"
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

- name: Keep etcd from beginning a new cluster after a loss of its data
  hosts: upgrade_etcd_protection
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Protect the etcd member
      kubeadm.ha.internal.etcd_protection:
        restart: true

- name: Encrypt the Secrets of a cluster that stores them as plain text
  ansible.builtin.import_playbook: _upgrade/encryption.yml

- name: Enforce NetworkPolicy objects
  ansible.builtin.import_playbook: _upgrade/policies.yml

- name: Verify
  hosts: upgrade_end
  gather_facts: false
  tasks:
    - name: Verify the cluster, or say how to roll back
      block:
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
            msg: "{{ lookup('ansible.builtin.template', '_upgrade/summary.j2').splitlines() }}"
      rescue: *advice

- name: Record the new versions, so that the next site.yml does not prepare these hosts again
  hosts: upgrade_control_plane:upgrade_workers:upgrade_etcd:upgrade_etcd_last
  gather_facts: false
  tasks:
    - name: Update the record of the host's preparation
      kubeadm.ha.internal.host_prepared:
        settings: "{{ lookup('kubeadm.ha.host_settings') | string }}"
        upgraded: "{{ ['kubernetes'] + (['container_runtime'] if inventory_hostname in upgrade_made.runtimes else []) }}"
      vars:
        ansible_pipelining: true # the settings have passwords
      changed_when: false # the record is for the next run, and changes nothing on the host

- name: Return the plan and the duration
  hosts: etcd:control_plane:workers:!cluster_dead
  gather_facts: false
  tasks:
    - name: Return them to AWX and other programs
      ansible.builtin.set_stats:
        data:
          upgrade_result: "{{ upgrade_made | combine({'seconds': now().strftime('%s') | int - upgrade_made.began_at | int}) }}"
      run_once: true
      when: ansible_play_hosts == ansible_play_hosts_all

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
