---
- name: Record the settings that this run applies
  hosts: plan_settings_record
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Add the new settings to the record before any host is changed
      kubeadm.ha.kubernetes_objects:
        objects: ["{{ cluster_plan_made.settings.records.during }}"]
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true
      changed_when: false # the record is for the next run
      failed_when: false # a full etcd takes no write until this run has raised its quota
      when: not ansible_check_mode and groups.plan_initialise is not defined

- name: Update the etcd endpoints of the API servers, one at a time
  hosts: plan_etcd_endpoints
  gather_facts: false
  order: sorted # after an interruption, the next run continues with the same host
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Give the API server the current etcd endpoints
      kubeadm.ha.api_server_etcd:
        endpoints: "{{ cluster_plan_made.etcd.external.endpoints }}"

- name: Correct the addresses of nodes, one at a time
  hosts: plan_node_address
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Set the kubelet's --node-ip
      kubeadm.ha.service_config:
        name: kubelet.service
        files:
          - path: /var/lib/kubelet/kubeadm-flags.env
            content: "{{ cluster_plan_made.hosts[inventory_hostname].kubelet_flags }}"
        started: true

- name: Install the library for sealed files and certificate requests
  hosts: plan_cryptography
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Install the library
      ansible.builtin.import_tasks: tasks/cryptography.yml

- name: Begin to apply the security profile to the hosts
  hosts: plan_security
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Begin to apply the profile
      ansible.builtin.import_tasks: tasks/begin_security.yml

- name: Record the kubelets of a running cluster for the certificate approver
  hosts: plan_kubelet_names
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Record the kubelets
      ansible.builtin.import_tasks: tasks/kubelet_names.yml

- name: Change the settings of kubelets before API servers verify them, one at a time
  hosts: plan_kubelet_settings:&plan_kubelets_first
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks: &kubelet
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Restart the kubelet with its new configuration
      kubeadm.ha.kubelet_settings:
        configuration: "{{ cluster_plan_made.hosts[inventory_hostname].kubelet_configuration }}"
        removed_patches: "{{ cluster_plan_made.hosts[inventory_hostname].removed_patches }}"
        removed_flags: "{{ cluster_plan_made.hosts[inventory_hostname].removed_kubelet_flags }}"
        added_flags: "{{ cluster_plan_made.hosts[inventory_hostname].added_kubelet_flags }}"
        added_patches: &added_patches >-
          {{ cluster_patches | dict2items | selectattr('key', 'in', cluster_plan_made.hosts[inventory_hostname].added_patches)
          | items2dict | to_json if cluster_plan_made.hosts[inventory_hostname].added_patches else omit }}
        defaults: "{{ cluster_plan_made.hosts[inventory_hostname].kubelet_defaults | default(omit) }}"
        patch: "{{ cluster_node_kubelet_configuration | default({}, true) }}"
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"

    - name: Test the restarted kubelet with a probe pod
      ansible.builtin.include_tasks: ../_shared/tasks/probe.yml
      vars:
        __probe_node: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
        __probe:
          api_host: "{{ cluster_plan_made.api_host }}"
          nodes: ["{{ __probe_node }}"]
          traffic: false # this run may still have to change cluster DNS or kube-proxy
      when: not ansible_check_mode and cluster_plan_made.mode == 'build'

- name: Check the certificates of all kubelets
  hosts: plan_kubelets_first
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Wait until the kubelet presents a certificate from the cluster's CA
      ansible.builtin.import_tasks: tasks/begin_security.yml
      vars:
        __site_verifies_kubelet: true

- name: Give the control planes their encryption keys
  hosts: plan_encryption_keys
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Create a missing key, and copy the keys
      ansible.builtin.import_role:
        name: kubeadm.ha.encryption
      vars:
        __encryption_action: share
        __encryption_provider: "{{ cluster_plan_made.security.provider }}"

- name: Change the settings of control planes, one at a time
  hosts: plan_control_plane_settings
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Encrypt the secret files of the inventory for this host
      kubeadm.ha.control_plane_files:
        state: sealed
        kept: "{{ cluster_plan_made.security.kept }}"
      register: __site_files
      when: "'plan_files' in group_names"

    - name: Apply flags, volumes and certificate names
      kubeadm.ha.control_plane_settings:
        files: "{{ __site_files.files | default([]) }}"
        envelope: "{{ __site_files.envelope | default(omit) }}"
        cluster: "{{ cluster_plan_made.settings.cluster }}"
        parts: "{{ cluster_plan_made.hosts[inventory_hostname].settings_parts }}"
        removed_patches: "{{ cluster_plan_made.hosts[inventory_hostname].removed_patches }}"
        added_patches: *added_patches
        removed_flags: "{{ cluster_plan_made.settings.removed_flags }}"

- name: Serve the new endpoint with kube-vip
  hosts: plan_node_endpoint:&plan_kube_vip
  gather_facts: false
  serial: 1 # an image that fails on one host is not tried on the next
  max_fail_percentage: 0
  tasks:
    - name: Add the kube-vip pod
      ansible.builtin.import_role:
        name: kubeadm.ha.virtual_ip
        tasks_from: kube_vip
      vars:
        virtual_ip_address: "{{ cluster_plan_made.virtual_ip.address }}/{{ cluster_plan_made.virtual_ip.prefix_length }}"
        virtual_ip_hosts: "{{ cluster_plan_made.virtual_ip_hosts }}"

- name: Change the endpoint of nodes, one at a time
  hosts: plan_node_endpoint
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Change the kubeconfigs, and restart the kubelet
      kubeadm.ha.node_endpoint:
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"

- name: Change the settings of kubelets, one at a time
  hosts: plan_kubelet_settings:!plan_kubelets_first
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks: *kubelet

- name: Change the settings in the cluster, after those of all hosts
  hosts: plan_cluster_settings
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Update the ConfigMaps of kubeadm
      kubeadm.ha.kubernetes_objects:
        objects: "{{ cluster_plan_made.settings.objects }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true

    - name: Restart kube-proxy with its new configuration, one node at a time
      kubeadm.ha.kube_proxy_settings:
        configuration: "{{ cluster_plan_made.settings.kube_proxy }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true
      when: cluster_plan_made.settings.kube_proxy | length > 0 and groups.plan_cluster_proxy_mode is not defined

- name: Change the endpoint in the cluster, after that of all nodes
  hosts: plan_cluster_endpoint
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Change kube-proxy, cluster-info and kubeadm-config
      kubeadm.ha.cluster_endpoint:
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true

- name: Begin to change the mode of kube-proxy
  hosts: plan_cluster_proxy_mode
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Change the ConfigMap of kube-proxy, and record the nodes that wait
      kubeadm.ha.internal.kube_proxy_mode:
        step: begin
        configuration: "{{ cluster_plan_made.settings.kube_proxy }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true

- name: Change the mode of kube-proxy, one node at a time
  hosts: plan_proxy_mode
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Change the mode of kube-proxy on this node
      ansible.builtin.include_tasks: tasks/proxy_mode.yml
      when: not ansible_check_mode
