---
- name: Renew the kubelets' certificates through the API server
  hosts: certificates_token
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Renew them with a bootstrap token
      ansible.builtin.import_tasks: ../_shared/tasks/renew_kubelet_certificate.yml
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
      when: certificates_made.has_work and (certificates_renew | default(false) | bool or certificates_made.rotates)
