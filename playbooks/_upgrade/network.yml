---
- name: Upgrade kube-vip, one host at a time
  hosts: upgrade_kube_vip
  gather_facts: false
  order: sorted
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Move the virtual IP away, and restart kube-vip
      kubeadm.ha.kube_vip_upgrade:
        image: "{{ upgrade_made.kube_vip[inventory_hostname].image }}"
        default_times: "{{ upgrade_made.kube_vip[inventory_hostname].default_times }}"

- name: Apply the new release of the pod network, and keep the pods of its DaemonSet
  hosts: upgrade_network_last
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for Helm
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    __upgrade_paused: true
  tasks: &apply
    - name: Apply the manifests of Calico
      ansible.builtin.include_role:
        name: kubeadm.ha.cni
        tasks_from: cluster
        apply:
          delegate_to: "{{ upgrade_made.api_host }}"
      vars:
        __cni_plan:
          paused: "{{ __upgrade_paused }}"
          rules: "{{ upgrade_made.network.rules }}"
      run_once: true
      when: upgrade_made.network.chart is falsy

    - name: Upgrade the chart of Cilium
      kubeadm.ha.helm_release:
        # Helm would wait in vain for the pod of a dead node.
        planned: "{{ dict(upgrade_made.network.chart, paused=__upgrade_paused, wait=groups.cluster_dead | default([]) is falsy) }}"
      delegate_to: "{{ upgrade_made.api_host }}"
      run_once: true
      vars:
        ansible_pipelining: true # otherwise Ansible writes the values to a temporary file on the host
      when: upgrade_made.network.chart is truthy

- name: Replace the pods of the pod network, one node at a time, the control planes last
  hosts: upgrade_network_first:upgrade_network_last
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: End a run that has lost a host or its lease
      kubeadm.ha.internal.operation:
        step: gate

    - name: Upgrade the pod network of this node, or say how to go on
      block:
        - name: Replace the pod of the network agent, and wait until the new pod is Ready
          kubeadm.ha.network_agent:
            namespace: "{{ upgrade_made.network.namespace }}"
            daemon_set: "{{ upgrade_made.network.daemon_set }}"
            node: "{{ upgrade_made.names[inventory_hostname] }}"
          delegate_to: "{{ upgrade_made.api_host }}"

        - name: Replace the pod of Cilium's Envoy, which gets its configuration from this agent
          kubeadm.ha.network_agent:
            namespace: "{{ upgrade_made.network.namespace }}"
            daemon_set: "{{ upgrade_made.network.envoy }}"
            node: "{{ upgrade_made.names[inventory_hostname] }}"
          delegate_to: "{{ upgrade_made.api_host }}"
          when: upgrade_made.network.envoy is truthy

        - name: Check that a new pod reaches pods on other nodes
          ansible.builtin.include_tasks: ../_shared/tasks/probe.yml
          vars:
            __probe_node: "{{ upgrade_made.names[inventory_hostname] }}"
            __probe:
              api_host: "{{ upgrade_made.api_host }}"
              nodes: ["{{ __probe_node }}"]
              # Other operations only warn of a silent peer, or of silence that a policy can explain.
              fatal_warnings: [PodNetwork, MTU, ProbeNotPossible]
      rescue:
        - name: End the run before the next node
          ansible.builtin.fail:
            msg: |-
              {{ ansible_failed_result.msg | default('The upgrade has stopped.') }}
              The following nodes keep their pods of the pod network. Correct the cause, and run the same command again.
              To go back, first put the former release into the inventory.

- name: Give the DaemonSet of the pod network its own update strategy again
  hosts: upgrade_network_last
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for Helm
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  vars:
    __upgrade_paused: false
  tasks: *apply
