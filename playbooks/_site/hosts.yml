---
- name: Take over the kubelets of kubespray, one at a time
  hosts: plan_kubespray
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Move the kubelet to kubeadm's files
      ansible.builtin.import_tasks: tasks/take_over_kubelet.yml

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
      container_runtime_version: "{{ __site_plan.hosts[inventory_hostname].runtime_version }}"
      when: container_runtime_repository | length > 0
    - role: kubeadm.ha.kubernetes_packages
      when: kubernetes_packages_method == 'packages'

- name: Open the firewalls
  hosts: plan_firewall:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Open the firewall
      ansible.builtin.import_tasks: tasks/firewall.yml
