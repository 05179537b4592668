---
- name: Prepare hosts that join a cluster of kubespray
  hosts: plan_kubespray_folder
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Link the certificate folders of kubespray and kubeadm
      kubeadm.ha.internal.kubespray_node:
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
    - name: Copy the files of the control plane
      ansible.builtin.import_role:
        name: kubeadm.ha.control_plane_join
        tasks_from: files
      vars:
        __control_plane_join_planned_files: "{{ cluster_plan_made.planned_files }}"
        control_plane_join_exporter: "{{ cluster_plan_made.api_host }}"
        control_plane_join_package_manager: "{{ cluster_plan_made.hosts[inventory_hostname].package_manager }}"

- name: Create credentials for the joining hosts
  hosts: plan_join
  gather_facts: false
  tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Create the token, discovery hash and certificate key
      kubeadm.ha.join_credentials:
        control_plane: "{{ groups.plan_join_control_plane is defined }}"
        upload_certificates: "{{ groups.plan_receive is not defined }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      run_once: true
      no_log: true # it returns the credentials
      register: cluster_join_credentials
      ignore_errors: true # the next task fails

    - name: Fail with the cause, which no_log has hidden
      ansible.builtin.fail:
        msg: "{{ cluster_join_credentials.msg }}"
      run_once: true
      when: cluster_join_credentials is failed

# A repair or a restore brings back each host that can join.
- name: Rehearse the joins on all hosts at once
  hosts: plan_join
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  tasks:
    - name: Rehearse the join, and keep an error until the credentials are deleted
      ignore_unreachable: true # the join reports it
      when: cluster_plan_made.mode == 'build'
      block:
        - name: Let kubeadm rehearse the join
          ansible.builtin.import_tasks: tasks/join.yml
          vars:
            __control_plane_join_rehearse: true
            __worker_join_rehearse: true
      rescue:
        - name: Keep the error of the rehearsal
          ansible.builtin.set_fact:
            __site_rehearsal_failure: "{{ ansible_failed_result.msg }}"

    - name: Collect the errors of all hosts
      ansible.builtin.set_fact:
        __site_join_refusals: "{{ ansible_play_hosts | map('extract', hostvars) | map(attribute='__site_rehearsal_failure', default='') | select | list }}"
      run_once: true

- name: Join control planes and workers in parallel
  hosts: plan_join_control_plane:plan_join # the later batches of workers then have all API servers
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  serial: 25 # whatever forks is; each new kubelet asks for a certificate, and lists objects
  gather_facts: false
  strategy: ansible.builtin.free
  tasks:
    - name: Join the node, and keep an error until the credentials are deleted
      ignore_unreachable: true # otherwise, the run could end before it deletes the credentials
      when: __site_join_refusals is falsy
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

        - name: Join the node
          ansible.builtin.import_tasks: tasks/join.yml

        - name: Fail for a host that became unreachable
          ansible.builtin.fail:
            msg: >-
              {{ inventory_hostname }}: connection: found no answer while the host joined, expected one [Unreachable].
              Start the host, and run the same command again. It continues the join.
          when: (control_plane_join_result | default(worker_join_result)).unreachable | default(false)
      rescue:
        - name: Keep the error of the join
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

    - name: End the run if a rehearsal has failed
      ansible.builtin.fail:
        msg: "The run has stopped.\n{{ __site_join_refusals | join('\n') }}"
      run_once: true
      when: __site_join_refusals is truthy

    - name: Fail if a join has failed
      ansible.builtin.fail:
        msg: "{{ cluster_join_failure }}"
      when: cluster_join_failure is defined

- name: Configure the virtual IP on all control planes
  hosts: plan_kube_vip
  gather_facts: false
  serial: 1 # an image that fails on one host is not tried on the next
  tasks:
    - name: Add the kube-vip pod
      ansible.builtin.import_role:
        name: kubeadm.ha.virtual_ip
        tasks_from: kube_vip
      vars:
        virtual_ip_address: "{{ cluster_plan_made.virtual_ip.address }}/{{ cluster_plan_made.virtual_ip.prefix_length }}"
        virtual_ip_hosts: "{{ cluster_plan_made.virtual_ip_hosts }}"

- name: Set labels and taints of nodes
  hosts: plan_initialise:plan_join:plan_labels
  gather_facts: false
  tasks:
    - name: Set the labels and taints from a control plane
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
  any_errors_fatal: true
  tasks:
    - name: Wait until the node is Ready, because the probe leaves out other nodes
      kubeadm.ha.node_ready:
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
      when: not ansible_check_mode # it has not joined then

    - name: Test the node with a probe pod
      ansible.builtin.include_tasks: ../_shared/tasks/probe.yml
      vars:
        __probe_node: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
        __probe:
          api_host: "{{ cluster_plan_made.api_host }}"
          nodes: "{{ ansible_play_batch | map('extract', cluster_plan_made.hosts, 'node_name') | list }}"

    - name: Uncordon the node
      kubeadm.ha.node_drain:
        name: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
        state: schedulable
        owner: site
      delegate_to: "{{ cluster_plan_made.api_host }}"

# After the joins, the other members and API servers serve during the restart.
- name: Keep etcd from beginning a new cluster after a loss of its data
  hosts: plan_etcd_restart:plan_etcd_watch
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Protect the etcd member
      kubeadm.ha.etcd_protection:
        restart: "{{ 'plan_etcd_restart' in group_names }}"
