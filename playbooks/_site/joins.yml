---
- name: Prepare hosts that join a cluster of kubespray
  hosts: plan_kubespray_folder
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Prepare the folder of certificates
      ansible.builtin.import_tasks: tasks/kubespray_folder.yml

- name: Copy the shared certificates to joining control planes, encrypted
  hosts: plan_receive
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Copy the shared certificates
      ansible.builtin.import_tasks: tasks/shared_certificates.yml
      vars:
        __control_plane_join_with_cryptography: "{{ cluster_plan_made.with_cryptography }}"

- name: Copy the files of the control plane to joining control planes, encrypted
  hosts: plan_copy_files
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Copy the files
      ansible.builtin.import_tasks: tasks/control_plane_files.yml

- name: Create credentials for the joining hosts
  hosts: plan_join
  gather_facts: false
  tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Create the credentials
      ansible.builtin.import_tasks: tasks/create_credentials.yml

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
    - name: Join the node
      ansible.builtin.import_tasks: tasks/try_to_join.yml

- name: Delete the credentials
  hosts: plan_join
  gather_facts: false
  tasks:
    - name: Delete the credentials, and report the errors of the joins
      ansible.builtin.import_tasks: tasks/delete_credentials.yml

- name: Configure the virtual IP on all control planes
  hosts: plan_kube_vip
  gather_facts: false
  serial: 1 # an image that fails on one host is not tried on the next
  tasks:
    - name: Run kube-vip
      ansible.builtin.import_tasks: tasks/kube_vip.yml

- name: Set labels and taints of nodes
  hosts: plan_initialise:plan_join:plan_labels
  gather_facts: false
  tasks:
    - name: Set the labels and taints
      ansible.builtin.import_tasks: tasks/labels.yml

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

# After the joins, the other members serve during the restart.
- name: Keep etcd from beginning a new cluster after a loss of its data
  hosts: plan_etcd_restart:plan_etcd_watch
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Check that the run may go on
      ansible.builtin.import_tasks: tasks/gate.yml

    - name: Protect the member
      ansible.builtin.import_tasks: tasks/etcd_protection.yml
