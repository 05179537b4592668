---
- name: Apply the manifests that come before the charts
  hosts: plan_early_manifests
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Apply the objects of the manifests that are marked as early
      kubeadm.ha.internal.cluster_manifests:
        planned: "{{ cluster_plan_made.manifests }}"
        early: true
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true
      vars:
        ansible_pipelining: true # otherwise Ansible writes the objects to a temporary file on the host
      when: cluster_plan_made.mode != 'build' or not __site_differences.is_in_place | default(false) # the plan has compared them

- name: Install the charts
  hosts: plan_charts
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Install, upgrade or remove the Helm releases, one at a time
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
      # With a pod network, the run goes on and fails at its end.
      ignore_errors: true # noqa: ignore-errors

    - name: Fail if the chart of the pod network has failed
      ansible.builtin.fail: &chart_failure
        msg: "{{ (__site_charts.results | last).msg }}"
      run_once: true
      when: __site_charts is failed and cluster_plan_made.charts[__site_charts.results | length - 1 :] | selectattr('is_network') is truthy

    - name: Fail if a chart that the nodes may need has failed
      ansible.builtin.fail: *chart_failure
      run_once: true
      when: __site_charts is failed and (__site_charts.results | last).item.early is defined

- name: Apply the manifests
  hosts: plan_manifests
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Apply and remove the objects of cluster_manifests
      kubeadm.ha.internal.cluster_manifests:
        planned: "{{ cluster_plan_made.manifests }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true
      register: __site_manifests
      vars:
        ansible_pipelining: true # otherwise Ansible writes the objects to a temporary file on the host
      when:
        - __site_charts | default({}) is not failed
        - cluster_plan_made.mode != 'build' or not __site_differences.is_in_place | default(false)
      ignore_errors: true # the run completes the cluster, and fails at its end # noqa: ignore-errors

- name: Configure CoreDNS
  hosts: plan_coredns
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Test and apply the settings of cluster_coredns
      kubeadm.ha.coredns_settings:
        settings: "{{ cluster_coredns | default({}, true) }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true
      register: __site_coredns
      ignore_errors: true # the run completes the cluster, and fails at its end # noqa: ignore-errors

- name: Spread cluster DNS over several nodes
  hosts: plan_dns
  gather_facts: false
  tasks:
    - name: Move DNS pods that share a node
      kubeadm.ha.cluster_dns:
        nodes: "{{ cluster_plan_made.nodes }}"
        after_drains: true # like a cordon, the taint of a node without a network leaves no trace
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true

- name: Encrypt the Secrets of a running cluster
  hosts: plan_encryption
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Rewrite all Secrets with one encryption key
      ansible.builtin.import_role:
        name: kubeadm.ha.encryption
      vars:
        __encryption_action: rewrite
      when: not ansible_check_mode # the API servers do not have the flag yet

- name: Finish applying the security profile to the hosts
  hosts: plan_security_end
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Finish applying the profile
      ansible.builtin.import_tasks: tasks/finish_security.yml

- name: Release images that the inventory no longer needs
  hosts: plan_old_images:!cluster_dead
  gather_facts: false
  tasks:
    - name: Unpin unused images, so that the kubelet can delete them
      kubeadm.ha.bundle_images:
        files: "{{ cluster_plan_made.hosts[inventory_hostname].images }}"
        socket: "{{ cluster_cri_socket | default(omit, true) }}"
        exclusive: true
      when:
        - __site_charts | default({}) is not failed
        - not groups.get('plan_manifests') or hostvars[groups.plan_manifests[0]].__site_manifests | default({}) is not failed

# After the charts, because a pod network can use the endpoint.
- name: Stop serving the former endpoint
  hosts: plan_former_endpoint
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  roles:
    - role: kubeadm.ha.load_balancer
      load_balancer_backends: "{{ cluster_plan_made.control_plane_addresses }}"
      load_balancer_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"
      load_balancer_packages: "{{ ['haproxy'] + cluster_plan_made.hosts[inventory_hostname].packages }}"
    - role: kubeadm.ha.virtual_ip
      virtual_ip_packages: [] # load_balancer has installed them
      virtual_ip_address: "{{ cluster_plan_made.virtual_ip.address }}/{{ cluster_plan_made.virtual_ip.prefix_length }}"
      virtual_ip_router_id: "{{ cluster_plan_made.virtual_ip.router_id }}"
      virtual_ip_hosts: "{{ cluster_plan_made.virtual_ip_hosts }}"
      when: "'plan_virtual_ip' in group_names"

- name: Remove the proxies of the former endpoint
  hosts: plan_former_proxy
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  vars:
    local_proxy_state: absent
  tasks:
    - name: Withdraw the API permissions of the local proxies
      ansible.builtin.import_role:
        name: kubeadm.ha.local_proxy
        tasks_from: cluster
        rolespec_validate: false # it would run for each host
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true

    - name: Remove the local proxy
      ansible.builtin.import_role:
        name: kubeadm.ha.local_proxy

- name: Stop the proxies of kubespray
  hosts: plan_kubespray_proxy
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Move the static pod of kubespray's proxy aside, unless the proxy is in use
      kubeadm.ha.internal.kubespray_node:
        step: proxy

- name: Verify
  hosts: control_plane:workers:!cluster_dead
  gather_facts: false
  tasks:
    - name: Verify the cluster
      ansible.builtin.import_tasks: tasks/verify.yml
      when: cluster_plan_made is defined # a replacement that continues has no such plan

- name: Record the users
  hosts: plan_users:!cluster_dead
  gather_facts: false
  tasks:
    - name: Record which users have got a certificate, and their groups
      kubeadm.ha.kubernetes_objects:
        objects: ["{{ cluster_plan_made.users.record }}"]
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true

# Before the record, so that the next run tries a node again that fails here.
- name: Test the nodes that this run has joined, restored or prepared
  hosts: plan_initialise:plan_join:plan_prepare:plan_node_endpoint:plan_node_address:restore_hosts:!cluster_dead:!cluster_kept
  gather_facts: false
  tasks:
    - name: Test the nodes
      ansible.builtin.import_tasks: tasks/test_nodes.yml

# These two come before the record, because the next run leaves the programs of a prepared host alone.
- name: Let the control planes admit the machines of pools
  hosts: plan_pool_approver:!cluster_dead
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  tasks:
    - name: Run the approver
      ansible.builtin.import_tasks: tasks/pool_approver.yml

- name: Schedule the renewal of certificates
  hosts: plan_renewal:!cluster_dead
  gather_facts: false
  tasks:
    - name: Schedule the renewal
      ansible.builtin.import_tasks: tasks/renewal_timer.yml

- name: Record which hosts are prepared
  hosts: plan_prepare:plan_images:plan_control_plane_settings:plan_security_end:!cluster_dead:!cluster_kept # etcd's manifest is in the record
  gather_facts: false
  tasks:
    - name: Record the preparation
      ansible.builtin.import_tasks: tasks/record_preparation.yml

- name: Schedule the backups
  hosts: plan_backup:!cluster_dead
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  tasks:
    - name: Schedule the backups of this host
      ansible.builtin.import_tasks: tasks/backup_timer.yml

- name: Report a chart that has failed
  hosts: plan_charts
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Fail with the error of the chart
      ansible.builtin.fail: *chart_failure
      run_once: true
      when: __site_charts is failed

- name: Report a manifest that has failed
  hosts: plan_manifests
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Fail with the error of the manifest
      ansible.builtin.fail:
        msg: "{{ __site_manifests.msg }}"
      run_once: true
      when: __site_manifests is failed

- name: Report settings of CoreDNS that have failed
  hosts: plan_coredns
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Fail with the error of CoreDNS, unless the run has a restore to finish
      ansible.builtin.fail:
        msg: "{{ __site_coredns.msg }}"
      run_once: true
      when: __site_coredns is failed and cluster_plan_made.mode == 'build'
