---
# The plan puts the hosts into these groups, which exist only during the run:
#   plan_kubespray                                 nodes whose kubelets move from kubespray's files to kubeadm's
#   plan_kubespray_folder, plan_kubespray_proxy    hosts that join a cluster of kubespray; nodes that no longer need its proxy
#   plan_interrupted_packages, plan_expired_keys   hosts whose package manager needs a repair first
#   plan_firewall                                  hosts whose firewall the run opens
#   plan_prepare                                   hosts whose configuration differs from the wanted one
#   plan_virtual_ip, plan_kube_vip                 hosts that can have the virtual IP, with keepalived or kube-vip
#   plan_local_proxy                               nodes whose own proxy is new, has changed, or lacks a control plane
#   plan_local_proxy_permissions                   one node, if such proxies lack their permissions
#   plan_etcd_client                               control planes that need a client certificate for etcd
#   plan_etcd_endpoints                            control planes whose API server uses old endpoints of etcd
#   plan_node_address                              nodes with a wrong address
#   plan_control_plane_settings, plan_kubelet_settings, plan_cluster_settings   where settings change
#   plan_node_endpoint, plan_cluster_endpoint      nodes with another endpoint; all hosts, if ConfigMaps have one
#   plan_former_endpoint                           load balancers that serve the former endpoint until the others have moved
#   plan_former_proxy                              nodes whose own proxy was the former endpoint
#   plan_cryptography, plan_files                  control planes that get sealed data, and files of the inventory
#   plan_security, plan_security_end               hosts whose modes, owners or services change for the profile
#   plan_kubelet_names, plan_kubelets_first        all nodes, if their kubelets get names or certificates
#   plan_encryption_keys, plan_encryption          control planes, if they get keys, and if Secrets get another one
#   plan_copy_files                                joining control planes, if the others have files to copy
#   plan_initialise                                the first control plane of a new cluster
#   plan_join, plan_join_control_plane             joining hosts, and the control planes among them
#   plan_receive                                   joining control planes that get copies of the certificates
#   plan_labels                                    existing nodes whose labels or taints change
#   plan_network, plan_dns                         all nodes, if objects of the pod network change or DNS pods move
#   plan_uncordon                                  joining nodes that an interrupted run left cordoned
#   plan_images, plan_old_images                   hosts that get images of the bundle, or keep some that they no longer need
#   plan_charts                                    all nodes, if releases of Helm change
# Other playbooks can add two groups before they import this one:
#   cluster_dead                                   hosts that the run leaves out; the inventory can also have this group
#   cluster_kept                                   healthy hosts that a repair does not prepare again
- name: Plan
  ansible.builtin.import_playbook: plan.yml

- name: Take over the kubelets of kubespray, one at a time
  hosts: plan_kubespray
  gather_facts: false
  order: sorted
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Move the kubelet to kubeadm's files
      ansible.builtin.import_tasks: tasks/take_over_kubelet.yml

- name: Finish interrupted installations of packages
  hosts: plan_interrupted_packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Configure the unpacked packages
      kubeadm.ha.interrupted_packages:

- name: Renew expired keys of repositories
  hosts: plan_expired_keys
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.container_runtime
      container_runtime_version: "{{ cluster_plan_made.hosts[inventory_hostname].runtime_version }}"
      when: container_runtime_repository | length > 0
    - role: kubeadm.ha.kubernetes_packages
      when: kubernetes_packages_method == 'packages'

- name: Open the firewalls
  hosts: plan_firewall:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Open what the host needs, and close what it no longer needs
      kubeadm.ha.host_firewall:
        ports: "{{ __firewall.ports }}"
        protocols: "{{ __firewall.protocols }}"
        subnets: "{{ __firewall.subnets }}"
        pod_interface: "{{ __firewall.pod_interface }}"
        load_balancer_port: "{{ __firewall.load_balancer_port }}"
        vrrp_peers: "{{ __firewall.vrrp_peers }}"
        interfaces: "{{ __firewall.interfaces }}"
        address: "{{ __firewall.address }}"
        required: "{{ __firewall.required }}"
      vars:
        __firewall: "{{ cluster_plan_made.hosts[inventory_hostname].firewall }}"

- name: Prepare the load balancers
  hosts: load_balancers:&plan_prepare:!cluster_dead
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true
  vars:
    __load_balancer_former_ports: "{{ cluster_plan_made.hosts[inventory_hostname].former_endpoint.ports | default([]) }}"
  roles:
    - &load_balancer
      role: kubeadm.ha.load_balancer
      load_balancer_backends: "{{ cluster_plan_made.control_plane_addresses }}"
      load_balancer_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"
      load_balancer_packages: "{{ ['haproxy'] + cluster_plan_made.hosts[inventory_hostname].packages }}"

- name: Configure the virtual IP on the load balancers
  hosts: plan_virtual_ip:&plan_prepare
  gather_facts: false
  any_errors_fatal: true
  vars:
    __virtual_ip_former: "{{ cluster_plan_made.hosts[inventory_hostname].former_endpoint.addresses | default([]) }}"
  roles:
    - &virtual_ip
      role: kubeadm.ha.virtual_ip
      virtual_ip_packages: [] # load_balancer has installed them
      virtual_ip_address: "{{ cluster_plan_made.virtual_ip.address }}/{{ cluster_plan_made.virtual_ip.prefix_length }}"
      virtual_ip_router_id: "{{ cluster_plan_made.virtual_ip.router_id }}"
      virtual_ip_hosts: "{{ cluster_plan_made.virtual_ip_hosts }}"

- name: Prepare the nodes and the etcd hosts
  hosts: control_plane:workers:etcd:&plan_prepare:!cluster_dead:!cluster_kept
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true # no host joins until all of them are prepared
  roles:
    - role: kubeadm.ha.preflight
      preflight_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"
      preflight_more_packages: >-
        {{ cluster_plan_made.hosts[inventory_hostname].packages + cluster_plan_made.hosts[inventory_hostname].kernel_packages
        + ([] if container_runtime_repository or cluster_plan_made.hosts[inventory_hostname].has_runtime
        or cluster_plan_made.hosts[inventory_hostname].upstream_runtime else container_runtime_packages) }}
      preflight_hosts: "{{ cluster_plan_made.addresses }}"
      preflight_hosts_complete: "{{ cluster_plan_made.is_complete }}"
    - role: kubeadm.ha.container_runtime
      container_runtime_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"
      container_runtime_version: "{{ cluster_plan_made.hosts[inventory_hostname].runtime_version }}"
      container_runtime_upstream: "{{ cluster_plan_made.hosts[inventory_hostname].upstream_runtime }}"
      container_runtime_install_packages: "{{ container_runtime_repository | length > 0 }}" # preflight installs the distribution's packages
    - role: kubeadm.ha.kubernetes_packages
      kubernetes_packages_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"

- name: Run a proxy on each node
  hosts: plan_local_proxy:!cluster_dead
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.local_proxy
      local_proxy_state: present
      local_proxy_servers: "{{ cluster_plan_made.local_proxy.servers }}"
      local_proxy_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"
      local_proxy_packages: [] # preflight has installed them

- name: Import the images of the bundle
  hosts: plan_images:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Copy those that the host lacks, and pin them
      kubeadm.ha.bundle_images: &images
        files: "{{ cluster_plan_made.hosts[inventory_hostname].images }}"
        socket: "{{ cluster_cri_socket | default(omit, true) }}"

- name: Prepare the network of the nodes
  hosts: control_plane:workers:&plan_prepare:!cluster_dead:!cluster_kept
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.cni
      cni_node_name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"

- name: Run etcd on its own hosts
  hosts: etcd:&plan_prepare:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.etcd
      etcd_authority: "{{ cluster_plan_made.etcd.authority or '' }}"
      etcd_hosts: "{{ cluster_plan_made.hosts }}"
      etcd_packages: [] # preflight has installed them
      etcd_initial_cluster: "{{ cluster_plan_made.etcd.initial_cluster if cluster_plan_made.hosts[inventory_hostname].action == 'start' else '' }}"
      etcd_endpoints: "{{ cluster_plan_made.etcd.external.endpoints }}"

- name: Create the etcd client certificate of the first control plane
  hosts: plan_etcd_client
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Request the certificate
      ansible.builtin.import_role:
        name: kubeadm.ha.etcd
        tasks_from: certificates
      vars:
        etcd_authority: "{{ cluster_plan_made.etcd.authority or '' }}"
        etcd_hosts: "{{ cluster_plan_made.hosts }}"
        etcd_packages: [] # preflight has installed them
        etcd_profiles: [apiserver-etcd-client]

- name: Update the etcd endpoints of the API servers, one at a time
  hosts: plan_etcd_endpoints
  gather_facts: false
  order: sorted # after an interruption, the next run continues with the same host
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Use the current endpoints
      kubeadm.ha.api_server_etcd:
        endpoints: "{{ cluster_plan_made.etcd.external.endpoints }}"

- name: Correct the addresses of nodes, one at a time
  hosts: plan_node_address
  gather_facts: false
  order: sorted
  serial: 1
  any_errors_fatal: true
  tasks:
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
    - name: Install it
      kubeadm.ha.host_packages:
        name: python3-cryptography
        use: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"

- name: Prepare the security of hosts
  hosts: plan_security
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Turn on parts of the profile, and protect etcd's data
      kubeadm.ha.node_security:
        parts: &during "{{ cluster_plan_made.security.parts[inventory_hostname].during }}"
        <<: &security
          approver: "{{ lookup('ansible.builtin.file', 'kubelet_approver.py', rstrip=false) if inventory_hostname in groups.control_plane else '' }}"
          etcd_folder: "{{ cluster_plan_made.hosts[inventory_hostname].etcd_folder }}"

- name: Name the kubelets of a running cluster
  hosts: plan_kubelet_names
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Record the names and addresses that their certificates may have
      kubeadm.ha.kubernetes_objects: &names
        objects: "{{ cluster_plan_made.security.objects }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true
      when: groups.plan_initialise is not defined

- name: Change the settings of kubelets before API servers verify them, one at a time
  hosts: plan_kubelet_settings:&plan_kubelets_first
  gather_facts: false
  order: sorted
  serial: 1
  any_errors_fatal: true
  tasks: &kubelet
    - name: Restart the kubelet with its new configuration
      kubeadm.ha.kubelet_settings:
        configuration: "{{ cluster_plan_made.hosts[inventory_hostname].kubelet_configuration }}"
        patch: "{{ cluster_node_kubelet_configuration | default({}, true) }}"
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"

- name: Check the certificates of all kubelets
  hosts: plan_kubelets_first
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Wait until the kubelet presents one from the cluster's CA
      kubeadm.ha.node_security:
        <<: *security
        parts: *during
        verify: true

- name: Give the control planes their encryption keys
  hosts: plan_encryption_keys
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Create a missing key, and copy the keys
      ansible.builtin.import_role:
        name: kubeadm.ha.encryption
      vars:
        __encryption_action: share

- name: Change the settings of control planes, one at a time
  hosts: plan_control_plane_settings
  gather_facts: false
  order: sorted
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Encrypt the secret files of the inventory for this host
      kubeadm.ha.control_plane_files:
        state: sealed
      register: __site_files
      when: "'plan_files' in group_names"

    - name: Apply flags, volumes and certificate names
      kubeadm.ha.control_plane_settings:
        files: "{{ __site_files.files | default([]) }}"
        envelope: "{{ __site_files.envelope | default(omit) }}"
        cluster: "{{ cluster_plan_made.settings.cluster }}"
        parts: "{{ cluster_plan_made.hosts[inventory_hostname].settings_parts }}"

- name: Serve the new endpoint with kube-vip
  hosts: plan_node_endpoint:&plan_kube_vip
  gather_facts: false
  any_errors_fatal: true
  tasks: &kube_vip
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
  any_errors_fatal: true
  tasks:
    - name: Change the kubeconfigs, and restart the kubelet
      kubeadm.ha.node_endpoint:
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"

- name: Change the settings of kubelets, one at a time
  hosts: plan_kubelet_settings:!plan_kubelets_first
  gather_facts: false
  order: sorted
  serial: 1
  any_errors_fatal: true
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
      when: cluster_plan_made.settings.kube_proxy | length > 0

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

- name: Configure the virtual IP on the first control plane
  hosts: plan_initialise:&plan_kube_vip
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Add the kube-vip pod
      ansible.builtin.import_role:
        name: kubeadm.ha.virtual_ip
        tasks_from: kube_vip
      vars:
        virtual_ip_address: "{{ cluster_plan_made.virtual_ip.address }}/{{ cluster_plan_made.virtual_ip.prefix_length }}"
        virtual_ip_hosts: "{{ cluster_plan_made.virtual_ip_hosts }}"
        virtual_ip_kubeconfig: "{{ cluster_plan_made.virtual_ip.first_kubeconfig }}"

- name: Give the first control plane its files
  hosts: plan_initialise:&plan_files
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Encrypt the secret files of the inventory for this host
      kubeadm.ha.control_plane_files:
        state: sealed
      register: __site_files

    - name: Write the files
      kubeadm.ha.control_plane_files:
        files: "{{ __site_files.files }}"
        envelope: "{{ __site_files.envelope | default(omit) }}"

- name: Initialise the cluster
  hosts: plan_initialise
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.control_plane_init
      control_plane_init_node_name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
      control_plane_init_address: "{{ cluster_plan_made.hosts[inventory_hostname].address }}"
      control_plane_init_node_ip: "{{ cluster_plan_made.hosts[inventory_hostname].node_ip }}"
      control_plane_init_external_etcd: "{{ cluster_plan_made.etcd.external }}"
      vars:
        __control_plane_init_additions: "{{ cluster_plan_made.security.additions }}"

- name: Name the kubelets of a new cluster
  hosts: plan_initialise:&plan_kubelet_names
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Record the names and addresses that their certificates may have
      kubeadm.ha.kubernetes_objects: *names
      when: not ansible_check_mode

- name: Let the proxies follow the cluster
  hosts: plan_local_proxy_permissions
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Give them permissions from a control plane
      ansible.builtin.import_role: &permissions
        name: kubeadm.ha.local_proxy
        tasks_from: cluster
        rolespec_validate: false # it would run for each host
      vars:
        local_proxy_state: present
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true

- name: Apply the objects of the pod network
  hosts: plan_network
  gather_facts: false
  tasks:
    - name: Apply them from a control plane
      ansible.builtin.include_role:
        name: kubeadm.ha.cni
        tasks_from: cluster
        apply:
          delegate_to: "{{ cluster_plan_made.api_host }}"
      vars:
        __cni_plan: "{{ cluster_plan_made.network }}"
      run_once: true

- name: Prepare hosts that join a cluster of kubespray
  hosts: plan_kubespray_folder
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Link its folder of certificates with that of kubeadm
      kubeadm.ha.kubespray_node:
        step: link

- name: Copy the shared certificates to joining control planes, encrypted
  hosts: plan_receive
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Copy the certificates
      ansible.builtin.import_role:
        name: kubeadm.ha.control_plane_join
        tasks_from: certificates
      vars:
        control_plane_join_exporter: "{{ cluster_plan_made.api_host }}"
        control_plane_join_ca_hash: "{{ cluster_plan_made.ca or '' }}"
        control_plane_join_external_etcd: "{{ cluster_plan_made.etcd.external }}"
        control_plane_join_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"

- name: Copy the files of the control plane to joining control planes, encrypted
  hosts: plan_copy_files
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Copy the files
      ansible.builtin.import_role:
        name: kubeadm.ha.control_plane_join
        tasks_from: files
      vars:
        control_plane_join_exporter: "{{ cluster_plan_made.api_host }}"
        control_plane_join_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"

- name: Create credentials for the joining hosts
  hosts: plan_join
  gather_facts: false
  tasks:
    - name: Create the token, discovery hash and certificate key
      kubeadm.ha.join_credentials:
        control_plane: "{{ groups.plan_join_control_plane is defined }}"
        upload_certificates: "{{ groups.plan_receive is not defined }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true
      no_log: true # it returns the credentials
      register: cluster_join_credentials

- name: Join control planes and workers in parallel
  hosts: plan_join_control_plane:plan_join # the later batches of workers then have all API servers
  serial: 25 # whatever forks is; each new kubelet asks for a certificate, and lists objects
  gather_facts: false
  strategy: ansible.builtin.free
  tasks:
    - name: Join, and keep an error until the credentials are deleted
      ignore_unreachable: true # otherwise, the run could end before it deletes the credentials
      block:
        - name: Renew credentials that expire soon
          kubeadm.ha.join_credentials:
            token: "{{ cluster_join_credentials.token }}"
            certificate_key: "{{ cluster_join_credentials.certificate_key | default(omit) }}"
          delegate_to: "{{ cluster_plan_made.api_host }}"
          no_log: true # its arguments are credentials
          vars:
            ansible_pipelining: true # otherwise Ansible writes them to a temporary file on the host
          when: now(utc=true).strftime('%Y-%m-%dT%H:%M:%SZ') > cluster_join_credentials.renew_after | default('none')

        - name: Join with the planned role
          ansible.builtin.include_role:
            name: "kubeadm.ha.{{ cluster_plan_made.hosts[inventory_hostname].join_role }}"
          vars:
            control_plane_join_credentials: "{{ cluster_join_credentials }}"
            control_plane_join_node_name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
            control_plane_join_address: "{{ cluster_plan_made.hosts[inventory_hostname].address }}"
            control_plane_join_node_ip: "{{ cluster_plan_made.hosts[inventory_hostname].node_ip }}"
            control_plane_join_resolv_conf: "{{ cluster_plan_made.hosts[inventory_hostname].resolv_conf }}"
            control_plane_join_external_etcd: "{{ cluster_plan_made.etcd.external }}"
            worker_join_credentials: "{{ cluster_join_credentials }}"
            worker_join_node_name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
            worker_join_node_ip: "{{ cluster_plan_made.hosts[inventory_hostname].node_ip }}"
            worker_join_resolv_conf: "{{ cluster_plan_made.hosts[inventory_hostname].resolv_conf }}"

        - name: Fail for a host that became unreachable
          ansible.builtin.fail:
            msg: >-
              {{ inventory_hostname }}: connection: found no answer while the host joined, expected one [Unreachable].
              Start the host, and run the same command again. It continues the join.
          when: (control_plane_join_result | default(worker_join_result)).unreachable | default(false)
      rescue:
        - name: Keep the reason
          ansible.builtin.set_fact:
            cluster_join_failure: "{{ ansible_failed_result.msg }}"

- name: Delete the credentials
  hosts: plan_join
  gather_facts: false
  tasks:
    - name: Delete the token and the uploaded certificates
      kubeadm.ha.join_credentials:
        state: absent
        token_id: "{{ cluster_join_credentials.token_id | default(omit) }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true

    - name: Fail if a join has failed
      ansible.builtin.fail:
        msg: "{{ cluster_join_failure }}"
      when: cluster_join_failure is defined

- name: Configure the virtual IP on all control planes
  hosts: plan_kube_vip
  gather_facts: false
  tasks: *kube_vip

- name: Set labels and taints of nodes
  hosts: plan_initialise:plan_join:plan_labels
  gather_facts: false
  tasks:
    - name: Set them from a control plane
      ansible.builtin.include_role:
        name: kubeadm.ha.node_labels
        apply:
          delegate_to: "{{ cluster_plan_made.api_host }}"
      vars:
        node_labels_nodes: "{{ ansible_play_hosts | map('extract', cluster_plan_made.node_labels) }}"
      run_once: true

- name: Uncordon nodes that an interrupted run left cordoned
  hosts: plan_uncordon
  gather_facts: false
  tasks:
    - name: Uncordon the node
      kubeadm.ha.node_drain:
        name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
        state: schedulable
      delegate_to: "{{ cluster_plan_made.api_host }}"

- name: Install the charts
  hosts: plan_charts
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Change one release after the other
      kubeadm.ha.helm_release:
        planned: "{{ item }}"
      loop: "{{ cluster_plan_made.charts }}"
      loop_control:
        label: "{{ item.action }} {{ item.name }}"
        break_when: __site_charts is failed
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true
      register: __site_charts
      vars:
        ansible_pipelining: true # otherwise Ansible writes the values to a temporary file on the host
      # With a pod network, the run goes on and fails at its end. The user needs the kubeconfig to find the cause.
      ignore_errors: true # noqa: ignore-errors

    - name: Fail without a pod network
      ansible.builtin.fail: &chart_failure
        msg: "{{ (__site_charts.results | last).msg }}"
      run_once: true
      when: __site_charts is failed and cluster_plan_made.charts[__site_charts.results | length - 1 :] | selectattr('is_network') is truthy

- name: Spread cluster DNS over several nodes
  hosts: plan_dns
  gather_facts: false
  tasks:
    - name: Move pods that share a node
      kubeadm.ha.cluster_dns:
        nodes: "{{ cluster_plan_made.nodes }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true

- name: Encrypt the Secrets of a running cluster
  hosts: plan_encryption
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Write them again with one key
      ansible.builtin.import_role:
        name: kubeadm.ha.encryption
      vars:
        __encryption_action: rewrite
      when: not ansible_check_mode # the API servers do not have the flag yet

- name: Finish the security of hosts
  hosts: plan_security_end
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Protect new files, turn off former parts, and check the kubelet's certificate
      kubeadm.ha.node_security:
        <<: *security
        parts: "{{ cluster_plan_made.security.parts[inventory_hostname].after }}"
        verify: true

- name: Release images that the inventory no longer needs
  hosts: plan_old_images:!cluster_dead
  gather_facts: false
  tasks:
    - name: Let the kubelet delete them when it needs the space
      kubeadm.ha.bundle_images:
        <<: *images
        exclusive: true
      when: __site_charts | default({}) is not failed

# After the charts, because a pod network can use the endpoint.
- name: Stop serving the former endpoint
  hosts: plan_former_endpoint
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  roles:
    - *load_balancer
    - <<: *virtual_ip
      when: "'plan_virtual_ip' in group_names"

- name: Remove the proxies of the former endpoint
  hosts: plan_former_proxy
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  vars:
    local_proxy_state: absent
  tasks:
    - name: Withdraw their permissions from a control plane
      ansible.builtin.import_role: *permissions
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true

    - name: Remove the proxy
      ansible.builtin.import_role:
        name: kubeadm.ha.local_proxy

- name: Stop the proxies of kubespray
  hosts: plan_kubespray_proxy
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Put the static pod aside, unless something uses it
      kubeadm.ha.kubespray_node:
        step: proxy

- name: Record which hosts are prepared
  hosts: plan_prepare:plan_images:plan_control_plane_settings:plan_security_end:!cluster_dead:!cluster_kept # etcd's manifest is in the record
  gather_facts: false
  tasks:
    - name: Record the settings and the state of each host
      kubeadm.ha.host_prepared:
        settings: "{{ lookup('kubeadm.ha.host_settings', cluster_plan_check.collection) | string }}"
        plan: "{{ cluster_plan_made.given }}"
      vars:
        ansible_pipelining: true # the settings have passwords
      changed_when: false # the record is for the next run, and changes nothing on the host

- name: Verify
  hosts: control_plane:workers:!cluster_dead
  gather_facts: false
  tasks:
    - name: Verify the cluster from a control plane
      ansible.builtin.include_role:
        name: kubeadm.ha.cluster_verify
        apply:
          delegate_to: "{{ cluster_plan_made.api_host }}"
      vars:
        cluster_verify_nodes: "{{ cluster_plan_made.nodes }}"
        cluster_verify_members: "{{ cluster_plan_made.members }}"
        cluster_verify_external_etcd: "{{ cluster_plan_made.etcd.external }}"
      run_once: true

- name: Report a chart that has failed
  hosts: plan_charts
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Fail with its error
      ansible.builtin.fail: *chart_failure
      run_once: true
      when: __site_charts is failed
