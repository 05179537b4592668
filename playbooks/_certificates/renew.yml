---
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
