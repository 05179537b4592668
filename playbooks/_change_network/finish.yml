---
- name: Remove the network that has no pods any more
  hosts: change_network_end
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for Helm
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  module_defaults: &change
    kubeadm.ha.internal.network_change:
      change: "{{ change_network_made.change }}"
      target: "{{ change_network_made.target }}"
  tasks:
    - name: End a run that has lost a host or its lease
      kubeadm.ha.internal.operation:
        step: gate
      run_once: true

    - name: Check that no pod uses it, and give the way back up
      kubeadm.ha.internal.network_change:
        step: commit
      delegate_to: "{{ change_network_made.api_host }}"
      run_once: true

    - name: Uninstall its chart, or that of kube-router
      kubeadm.ha.helm_release:
        planned: "{{ change_network_made.uninstall }}"
      delegate_to: "{{ change_network_made.api_host }}"
      run_once: true
      when: change_network_made.uninstall is truthy

    - name: Delete its objects
      kubeadm.ha.internal.network_change:
        step: remove
      delegate_to: "{{ change_network_made.api_host }}"
      run_once: true

    - name: Remove its interfaces before Cilium would take its MTU from them
      kubeadm.ha.internal.node_network: &finish
        step: finish
        change: "{{ change_network_made.change }}"
        side: "{{ change_network_made.target }}"
      when: change_network_made.installation.final.chart is defined

    - name: Give the next network its final settings, and record it
      ansible.builtin.import_tasks: tasks/install.yml
      vars:
        __installation: "{{ change_network_made.installation.final | default({}) }}"

    - name: Wait until the remaining network works on each node
      kubeadm.ha.internal.network_change:
        step: wait
        timeout_seconds: "{{ cluster_verify_timeout_seconds | default(omit) }}"
      delegate_to: "{{ change_network_made.api_host }}"
      run_once: true

    - name: Remove its interfaces, routes, rules and files
      kubeadm.ha.internal.node_network: *finish

    - name: Let the host carry only the remaining network
      ansible.builtin.import_tasks: tasks/host.yml
      vars:
        __networks: ["{{ change_network_made.change[change_network_made.target].name }}"]
        __stage: final

    - name: Tell the next run of site.yml that the host is prepared for this network
      kubeadm.ha.internal.host_prepared:
        settings: "{{ lookup('kubeadm.ha.host_settings') | string }}"
        upgraded: [network]
      vars:
        ansible_pipelining: true # the settings have passwords
      changed_when: false # the record is for the next run, and changes nothing on the host

- name: Give the controller managers a larger pod subnet, one at a time
  hosts: change_network_subnet
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: End a run that has lost a host or its lease
      kubeadm.ha.internal.operation:
        step: gate

    - name: Let kubeadm write the manifest again
      kubeadm.ha.control_plane_settings:
        cluster: "{{ change_network_made.settings.cluster }}"

- name: End the change
  hosts: change_network_end
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  module_defaults: *change
  tasks:
    - name: Give the larger pod subnet to kubeadm and kube-proxy
      delegate_to: "{{ change_network_made.api_host }}"
      run_once: true
      when: change_network_made.settings is truthy
      block:
        - name: Update the ConfigMap of kubeadm
          kubeadm.ha.kubernetes_objects:
            objects: ["{{ change_network_made.settings.record }}"]

        - name: Restart kube-proxy with its new configuration, one node at a time
          kubeadm.ha.kube_proxy_settings:
            configuration: "{{ change_network_made.settings.kube_proxy }}"
          when: change_network_made.settings.kube_proxy is truthy

    - name: Test each node with a probe pod, while the policies are still suspended
      ansible.builtin.include_tasks: ../_shared/tasks/probe.yml
      vars:
        __probe_node: "{{ change_network_made.names[inventory_hostname] }}"
        __probe:
          api_host: "{{ change_network_made.api_host }}"
          nodes: "{{ change_network_made.names.values() | list }}"
          fatal_warnings: [PodNetwork, MTU]

    - name: Enforce the policies again, and delete the record of the change
      kubeadm.ha.internal.network_change:
        step: end
      delegate_to: "{{ change_network_made.api_host }}"
      run_once: true

- name: Verify
  hosts: change_network_verify
  gather_facts: false
  tasks:
    - name: End a run that has lost a host or its lease
      kubeadm.ha.internal.operation:
        step: gate

    - name: Spread cluster DNS over several nodes
      kubeadm.ha.cluster_dns:
        nodes: "{{ change_network_made.nodes }}"
        after_drains: true

    - name: Print a summary
      ansible.builtin.debug:
        msg: "{{ change_network_made.summary }}"
