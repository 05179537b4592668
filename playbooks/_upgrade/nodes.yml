---
# The plan has counted the pods of each node as they are before the first drain.
- name: Give their defaults to kubelets that keep their version, one at a time
  hosts: upgrade_kubelet_defaults
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  vars:
    __upgrade_kubelet: "{{ upgrade_made.protections.kubelet_defaults.options[inventory_hostname] }}"
  tasks:
    - name: Restart the kubelet with reservations and times for a shutdown
      kubeadm.ha.kubelet_settings:
        configuration: "{{ __upgrade_kubelet.configuration }}"
        defaults: "{{ __upgrade_kubelet.defaults }}"
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
      when: __upgrade_kubelet.configuration is defined

- name: Upgrade the kubelets of the control planes, one host at a time
  hosts: "{{ lookup('kubeadm.ha.operation', turns='servers') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks: &kubelet
    - name: Upgrade the nodes, or say how to roll back
      block:
        - name: Drain and upgrade the hosts
          ansible.builtin.import_tasks: ../_shared/tasks/drain_and_return.yml
          vars:
            __drain_work: ../../_upgrade/tasks/upgrade_node.yml
            __drain: >-
              {{ dict(upgrade_made, owner='upgrade', healthy=upgrade_made.control_planes, seconds=upgrade_drain_timeout_seconds | default(300)) }}
      rescue:
        - name: End the run with the command for a rollback
          ansible.builtin.import_tasks: tasks/advise_rollback.yml

- name: Let evicted pods prefer the workers that are done
  hosts: upgrade_waiting_nodes
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Taint the workers until their drain, or say how to roll back
      block:
        - name: Taint the workers of this run
          kubeadm.ha.internal.waiting_nodes:
            names: "{{ upgrade_made.turns.workers_by_node | list }}"
          delegate_to: "{{ upgrade_made.api_host }}"
      rescue:
        - name: End the run with the command for a rollback
          ansible.builtin.import_tasks: tasks/advise_rollback.yml

- name: Upgrade the workers in batches
  hosts: "{{ lookup('kubeadm.ha.operation', turns='workers') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  serial: "{{ lookup('kubeadm.ha.operation', turns='sizes') }}"
  any_errors_fatal: true
  tasks: *kubelet

# kubeadm has renewed admin.conf, which kube-vip reads only when it starts.
- name: Restart what runs with former certificates, one host after the other
  hosts: upgrade_static_pods
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Restart them, or say how to roll back
      block:
        - name: Restart static pods
          kubeadm.ha.static_pod_restart:
      rescue:
        - name: End the run with the command for a rollback
          ansible.builtin.import_tasks: tasks/advise_rollback.yml

- name: Release the images of the former version
  hosts: upgrade_old_images
  gather_facts: false
  tasks:
    - name: Let the kubelet delete them when it needs the space
      kubeadm.ha.bundle_images:
        files: "{{ upgrade_made.lasting_images[inventory_hostname] }}"
        socket: "{{ cluster_cri_socket | default(omit, true) }}"
        exclusive: true
