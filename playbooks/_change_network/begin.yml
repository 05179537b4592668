---
- name: Prepare the nodes for two networks
  hosts: change_network_begin
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Copy and pin the images that the host lacks
      kubeadm.ha.bundle_images:
        files: "{{ change_network_made.images[inventory_hostname] }}"
        socket: "{{ cluster_cri_socket | default(omit, true) }}"
      when: inventory_hostname in change_network_made.images

    - name: Record the change, and suspend the policies
      kubeadm.ha.internal.network_change:
        step: begin
        change: "{{ change_network_made.change }}"
        target: "{{ change_network_made.target }}"
      delegate_to: "{{ change_network_made.api_host }}"
      run_once: true

    - name: Let the host carry both networks
      ansible.builtin.import_tasks: tasks/host.yml
      vars:
        __networks: ["{{ change_network_made.change.former.name }}", "{{ change_network_made.change.next.name }}"]
        __stage: both

    - name: Keep the new pods of each node in its present network
      kubeadm.ha.internal.node_network:
        step: use
        change: "{{ change_network_made.change }}"
        side: "{{ change_network_made.sides[inventory_hostname] }}"

- name: Install the next network
  hosts: change_network_install
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for Helm
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: End a run that has lost a host or its lease
      kubeadm.ha.internal.operation:
        step: gate
      run_once: true

    - name: Install it with its own part of the pod subnet
      ansible.builtin.import_tasks: tasks/install.yml
      vars:
        __installation: "{{ change_network_made.installation.beside }}"

    - name: Wait until it works on each node
      kubeadm.ha.internal.network_change:
        step: start
        change: "{{ change_network_made.change }}"
        target: "{{ change_network_made.target }}"
        timeout_seconds: "{{ cluster_verify_timeout_seconds | default(omit) }}"
      delegate_to: "{{ change_network_made.api_host }}"
      run_once: true
