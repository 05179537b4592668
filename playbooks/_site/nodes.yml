---
- name: Prepare the nodes and the etcd hosts
  hosts: control_plane:workers:etcd:&plan_prepare:!cluster_dead:!cluster_kept
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true # no host joins until all of them are prepared
  pre_tasks:
    # The package of containerd comes first. After an interruption, this folder shows that the host did not bring it along.
    - name: Create the folder for the release of containerd
      ansible.builtin.file:
        path: /opt/containerd-releases/{{ __site_plan.hosts[inventory_hostname].runtime_version }}
        state: directory
        mode: "0755"
      when:
        - __site_plan.hosts[inventory_hostname].runtime_version is truthy
        - container_runtime_name == 'containerd' and not __site_plan.hosts[inventory_hostname].has_runtime
  roles:
    - role: kubeadm.ha.preflight
      preflight_package_manager: "{{ __site_plan.hosts[inventory_hostname].package_manager }}"
      preflight_hosts: "{{ __site_plan.addresses }}"
      preflight_hosts_complete: "{{ __site_plan.is_complete }}"
      vars:
        __preflight_plan: "{{ __site_plan.hosts[inventory_hostname] }}"
        __preflight_planned_packages: >-
          {{ __site_plan.hosts[inventory_hostname].packages + __site_plan.hosts[inventory_hostname].kernel_packages
          + ([] if container_runtime_repository or __site_plan.hosts[inventory_hostname].has_runtime
          or __site_plan.hosts[inventory_hostname].upstream_runtime else container_runtime_packages) }}
    - role: kubeadm.ha.container_runtime
      container_runtime_package_manager: "{{ __site_plan.hosts[inventory_hostname].package_manager }}"
      container_runtime_version: "{{ __site_plan.hosts[inventory_hostname].runtime_version }}"
      container_runtime_upstream: "{{ __site_plan.hosts[inventory_hostname].upstream_runtime }}"
      container_runtime_install_packages: "{{ container_runtime_repository | length > 0 }}" # preflight installs the distribution's packages
    - role: kubeadm.ha.kubernetes_packages
      kubernetes_packages_package_manager: "{{ __site_plan.hosts[inventory_hostname].package_manager }}"

- name: Run a proxy on each node
  hosts: plan_local_proxy:!cluster_dead
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.local_proxy
      local_proxy_state: present
      local_proxy_servers: "{{ __site_plan.local_proxy.servers }}"
      local_proxy_package_manager: "{{ __site_plan.hosts[inventory_hostname].package_manager }}"
      local_proxy_packages: [] # preflight has installed them

- name: Import the images of the bundle
  hosts: plan_images:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Copy and pin the images that the host lacks
      kubeadm.ha.bundle_images:
        files: "{{ __site_plan.hosts[inventory_hostname].images }}"
        socket: "{{ cluster_cri_socket | default(omit, true) }}"

- name: Prepare the network of the nodes
  hosts: control_plane:workers:&plan_prepare:!cluster_dead:!cluster_kept
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.cni
      cni_node_name: "{{ __site_plan.hosts[inventory_hostname].node_name }}"

- name: Start kubelets that have stopped
  hosts: plan_kubelet_start:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Start the kubelet
      kubeadm.ha.service_config:
        name: kubelet.service
        started: true
