---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: certificates
    __operation_plan: _certificates/tasks/plan.yml

- name: Renew certificates with kubeadm
  hosts: certificates_kubeadm
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Renew the files
      kubeadm.ha.certificate_renew:
        days: "{{ certificates_days | default(omit) }}"

- name: Renew certificates that the host with etcd's CA signs
  hosts: certificates_requests
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Request and install them
      ansible.builtin.import_role:
        name: kubeadm.ha.etcd
        tasks_from: certificates
      vars:
        etcd_authority: "{{ certificates_made.signer }}"
        etcd_hosts: "{{ certificates_made.members }}"
        etcd_profiles: "{{ certificates_made.hosts[inventory_hostname].requests }}"
        etcd_renew_days: "{{ certificates_days | default(30) }}"

# Without its kubelet, a control plane does not restart its static pods.
- name: Renew the kubelets' certificates where no API server is needed
  hosts: certificates_kubelet:!certificates_token
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Renew them and restart the kubelet
      kubeadm.ha.kubelet_certificate:
        days: "{{ certificates_days | default(omit) }}"

- name: Restart what runs with former certificates, one host after the other
  hosts: etcd:control_plane:&certificates_pods
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Restart static pods
      kubeadm.ha.static_pod_restart:

# The plays up to "Publish" do one stage of the replacement of the cluster's CA. See docs/operations/rotate_ca.md.
- name: Create the new CA
  hosts: certificates_ca_first_stage
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Create it on a control plane
      kubeadm.ha.cluster_ca:
        state: next
      delegate_to: "{{ certificates_made.ca_host }}"
      run_once: true
      register: certificates_next

- name: Copy the new CA and its key to the other control planes, encrypted
  hosts: certificates_ca_copies
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Copy it
      ansible.builtin.import_role:
        name: kubeadm.ha.control_plane_join
        tasks_from: certificates
      vars:
        control_plane_join_exporter: "{{ certificates_made.ca_host }}"
        control_plane_join_next_ca: true

- name: Sign the certificates of API servers with the new CA
  hosts: certificates_ca_api_servers
  gather_facts: false
  order: sorted # after an interruption, the next run continues with the same host
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Check that the pods of the system trust it
      kubeadm.ha.cluster_ca_published:

    - name: Sign the certificate
      kubeadm.ha.certificate_renew:
        files: [/etc/kubernetes/pki/apiserver.crt]

    - name: Restart static pods
      kubeadm.ha.static_pod_restart:

- name: Change the CAs of control planes, one after the other
  hosts: certificates_ca_control_planes
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Trust these CAs, and sign with the first one
      kubeadm.ha.cluster_ca:
        ca: "{{ certificates_made.hosts[inventory_hostname].ca ~ (certificates_next.ca | default('')) }}"
      register: certificates_trusted

    - name: Sign the certificates of clients again
      kubeadm.ha.certificate_renew:
        files: "{{ certificates_made.hosts[inventory_hostname].other_ca }}"

    - name: Sign the kubelet's certificate again
      kubeadm.ha.kubelet_certificate:
        replace_client: true
      when: certificates_made.hosts[inventory_hostname].kubelet_other_ca

    - name: Restart static pods
      kubeadm.ha.static_pod_restart:

- name: Change the CAs of workers
  hosts: certificates_ca_workers
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Trust these CAs
      kubeadm.ha.cluster_ca:
        ca: "{{ certificates_made.hosts[inventory_hostname].ca ~ (certificates_next.ca | default('')) }}"

- name: Renew the kubelets' certificates through the API server
  hosts: certificates_token
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Renew them with a bootstrap token
      ansible.builtin.import_tasks: _shared/tasks/renew_kubelet_certificate.yml
      vars:
        __kubelet_api_host: "{{ groups.control_plane | difference(groups.cluster_dead | default([])) | first }}"
        __kubelet_days: "{{ certificates_days | default(30) }}"
        __kubelet_other_ca: "{{ certificates_made.hosts[inventory_hostname].kubelet_other_ca }}"

- name: Renew the serving certificates of kubelets, when all control planes sign with the same CA
  hosts: certificates_ca_control_planes:certificates_ca_workers
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Renew those that another CA has signed
      kubeadm.ha.kubelet_certificate:
        days: 0
      when: not ansible_check_mode

- name: Renew kubeconfigs on the controller
  hosts: control_plane:!cluster_dead
  gather_facts: false
  tasks:
    - name: Renew them through a control plane
      ansible.builtin.include_role:
        name: kubeadm.ha.certificates
        tasks_from: kubeconfigs
      vars:
        __certificates_only_renew: true
      run_once: true
      when: certificates_renew | default(false) | bool or certificates_made.rotates

# This is the last change of a stage, because the plan finds an interrupted last stage by the published CAs.
- name: Publish the CAs
  hosts: certificates_ca_control_planes:certificates_ca_workers
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: End a run that has lost a host
      kubeadm.ha.internal.operation:
        step: gate
      run_once: true

    - name: Publish them, and restart the pods of the system
      kubeadm.ha.cluster_ca_published:
      run_once: true

- name: Try the nodes whose kubelets have restarted
  hosts: certificates_kubelet:certificates_token:certificates_ca_control_planes:certificates_ca_workers:!etcd
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run a pod on each of them
      ansible.builtin.include_tasks: _shared/tasks/probe.yml
      vars:
        __probe_node: "{{ certificates_made.hosts[inventory_hostname].node }}"
        __probe:
          api_host: "{{ groups.control_plane | intersect(certificates_made.hosts | list) | min }}"
          nodes: "{{ ansible_play_batch | map('extract', certificates_made.hosts, 'node') | list }}"
          traffic: false # after an expiry, the pods of the system recover in their own time
      when: not ansible_check_mode and groups.control_plane | default([]) | intersect(certificates_made.hosts | list) is truthy

- name: Verify
  hosts: etcd:control_plane:workers:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Print a summary
      ansible.builtin.debug:
        msg: "{{ certificates_made.summary }}"
      run_once: true
      when: not ansible_check_mode

    - name: List the certificates again
      ansible.builtin.include_role:
        name: kubeadm.ha.certificates
      vars:
        certificates_renewed: "{{ certificates_renew | default(false) | bool }}"
        certificates_rotated: "{{ certificates_made.stage if certificates_made.rotates else 0 }}"
      when: (certificates_renew | default(false) | bool or certificates_made.rotates) and not ansible_check_mode

    - name: Publish the result
      ansible.builtin.set_stats:
        data:
          certificates_result:
            certificates: "{{ certificates_made.certificates }}"
            warnings: "{{ certificates_made.warnings_found }}"
      run_once: true

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
