---
- name: Take over the kubelets of kubespray, one at a time
  hosts: plan_kubespray
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Move the kubelet to kubeadm's files
      ansible.builtin.import_tasks: ../tasks/take_over_kubelet.yml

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
    - role: kubeadm.ha.load_balancer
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
    - role: kubeadm.ha.virtual_ip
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
      kubeadm.ha.bundle_images:
        files: "{{ cluster_plan_made.hosts[inventory_hostname].images }}"
        socket: "{{ cluster_cri_socket | default(omit, true) }}"

- name: Prepare the network of the nodes
  hosts: control_plane:workers:&plan_prepare:!cluster_dead:!cluster_kept
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.cni
      cni_node_name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
