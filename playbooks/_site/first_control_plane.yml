---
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

- name: Copy the files of the inventory to the first control plane
  hosts: plan_initialise:&plan_files
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Encrypt the secret files of the inventory for this host
      kubeadm.ha.control_plane_files:
        state: sealed
        kept: "{{ cluster_plan_made.security.kept }}"
      register: __site_files

    - name: Write the files of the control plane
      kubeadm.ha.control_plane_files:
        files: "{{ __site_files.files }}"
        envelope: "{{ __site_files.envelope | default(omit) }}"

- name: Initialise the cluster
  hosts: plan_initialise
  gather_facts: false
  any_errors_fatal: true
  pre_tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml
  roles:
    - role: kubeadm.ha.control_plane_init
      control_plane_init_node_name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
      control_plane_init_address: "{{ cluster_plan_made.hosts[inventory_hostname].address }}"
      control_plane_init_node_ip: "{{ cluster_plan_made.hosts[inventory_hostname].node_ip }}"
      control_plane_init_external_etcd: "{{ cluster_plan_made.etcd.external }}"
      vars:
        __control_plane_init_additions: "{{ cluster_plan_made.security.additions }}"
        __control_plane_init_plan: "{{ cluster_plan_made.hosts[inventory_hostname] }}"

- name: Record the settings that the cluster has now
  hosts: plan_settings_record
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Keep only the settings of the inventory in the record
      kubeadm.ha.kubernetes_objects:
        objects: ["{{ cluster_plan_made.settings.records.after }}"]
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true
      changed_when: false # the record is for the next run
      when: not ansible_check_mode

- name: Record the kubelets of a new cluster for the certificate approver
  hosts: plan_initialise:&plan_kubelet_names
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Record the names and addresses that kubelet certificates may have
      kubeadm.ha.kubernetes_objects:
        objects: "{{ cluster_plan_made.security.objects }}"
      when: not ansible_check_mode

- name: Let the local proxies discover the control planes
  hosts: plan_local_proxy_permissions
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Grant the API permissions of the local proxies
      ansible.builtin.import_role:
        name: kubeadm.ha.local_proxy
        tasks_from: cluster
        rolespec_validate: false # it would run for each host
      vars:
        local_proxy_state: present
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true

# If a later step fails, the user needs the kubeconfig to find the cause.
- name: Give the administrator access
  hosts: plan_initialise:plan_join:plan_charts:plan_dns:restore_first:&control_plane # workers may lack cluster_kubeconfig_path
  gather_facts: false
  tasks:
    - name: Write the kubeconfig of a new cluster, or a missing one
      ansible.builtin.import_role:
        name: kubeadm.ha.cluster_verify
        tasks_from: _access
        rolespec_validate: false # it would run for each host
      vars:
        # The restored objects of the other control planes still say Ready.
        __cluster_verify_only_node: "{{ cluster_plan_made.hosts[groups.restore_first[0]].node_name if groups.get('restore_first') else '' }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true
      ignore_errors: true # noqa: ignore-errors - the verification tries again
      when:
        - not ansible_check_mode
        - >-
          cluster_verify_kubeconfig | expanduser is not exists
          or (groups.plan_initialise | default([]) is truthy and cluster_plan_made.mode == 'build')

- name: Apply the objects of the pod network
  hosts: plan_network
  gather_facts: false
  tasks:
    - name: Apply the objects of the pod network from a control plane
      ansible.builtin.include_role:
        name: kubeadm.ha.cni
        tasks_from: cluster
        apply:
          delegate_to: "{{ cluster_plan_made.api_host }}"
      vars:
        __cni_plan: "{{ cluster_plan_made.network }}"
      run_once: true
      when: cluster_plan_made.mode != 'build' or not __site_differences.is_in_place | default(false) # the plan has compared them
