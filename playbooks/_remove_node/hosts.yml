---
# The play also runs for hosts that are dead or outside of the inventory. It then has only tasks for other hosts.
- name: Remove the hosts, one after the other
  hosts: "{{ lookup('kubeadm.ha.operation', turns='hosts') }}"
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  vars:
    # A host outside of the inventory's groups lacks the variables of the cluster.
    cluster_control_plane_endpoint: "{{ __removal.endpoint }}"
    __removal_ignored: "{{ hostvars[__removal.api_host].cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
    __removal_operation: remove_node
    __removal_seconds: "{{ remove_node_drain_timeout_seconds | default(300) }}"
    __removal_returns: false
  tasks:
    - name: Remove the host
      ansible.builtin.import_tasks: tasks/remove.yml

    - name: Wait until the remaining nodes and members are healthy
      kubeadm.ha.cluster_health:
        endpoint: "{{ __removal.endpoint }}"
        nodes: "{{ __removal.nodes }}"
        members: "{{ __removal.members }}"
        external_etcd: "{{ __removal.external_etcd }}"
      delegate_to: "{{ __removal.api_host }}"
      register: remove_node_health
      failed_when: >-
        remove_node_health is failed or (not ansible_check_mode and (__removal.node in remove_node_health.nodes
        or (hostvars[__removal.api_host].cluster_etcd_endpoints | default([], true) is falsy
        and __removal.node in remove_node_health.members | map(attribute='name'))))

    - name: Keep the outcome for the end of the run
      ansible.builtin.set_fact:
        __removal_result: "{{ __removal | dict2items | selectattr('key', 'in', __public_keys) | items2dict | combine(__outcome) }}"
        __removal_summary: >-
          {{ __removal.summary
          + __outcome.pods.left | map('regex_replace', '$', ': the node failed before this pod had stopped.') | list
          + reset_made.left | default([])
          + (reset_made is unreachable) | ternary([inventory_hostname ~ ': not reset, because it no longer answers.'], []) }}
      vars:
        __public_keys: [cluster_id, host, node, role, steps, afterwards]
        __outcome:
          pods:
            evicted: "{{ __drain_done.evicted | default([]) }}"
            unmanaged: "{{ __drain_done.unmanaged | default([]) }}"
            left: "{{ __drain_done.left | default([]) }}"
          reset: "{{ reset_made.removed | default([]) }}"
