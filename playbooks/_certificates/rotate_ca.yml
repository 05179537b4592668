---
# One stage of the replacement of the cluster's CA, which publish_ca.yml ends. See docs/operations/rotate_ca.md.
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
