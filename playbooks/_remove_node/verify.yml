---
- name: Verify the cluster
  hosts: remove_node_api_host
  gather_facts: false
  vars:
    remove_node_pods:
      evicted: "{{ __drain_done.evicted | default([]) }}"
      unmanaged: "{{ __drain_done.unmanaged | default([]) }}"
      left: "{{ __drain_done.left | default([]) }}"
    remove_node_reset_result: "{{ hostvars[remove_node_made.host].reset_made | default({}) }}"
  tasks:
    - name: Wait until the remaining nodes and members are healthy
      kubeadm.ha.cluster_health:
        endpoint: "{{ remove_node_made.endpoint }}"
        nodes: "{{ remove_node_made.nodes }}"
        members: "{{ remove_node_made.members }}"
        external_etcd: "{{ remove_node_made.external_etcd }}"
      register: remove_node_health
      failed_when: >-
        remove_node_health is failed or (not ansible_check_mode and (remove_node_made.node in remove_node_health.nodes
        or (cluster_etcd_endpoints | default([], true) is falsy
        and remove_node_made.node in remove_node_health.members | map(attribute='name'))))

    - name: Let the kubeconfigs name a control plane that stays
      ansible.builtin.include_role:
        name: kubeadm.ha.certificates
        tasks_from: kubeconfigs
      vars:
        __certificates_only_renew: true
      when: remove_node_made.role == 'control plane' and lookup('kubeadm.ha.endpoint', external=true) == ''

    - name: Return the result to AWX and other programs
      ansible.builtin.set_stats:
        data:
          remove_node_result: >-
            {{ remove_node_made | dict2items | selectattr('key', 'in', __public_keys) | items2dict
            | combine({'pods': remove_node_pods, 'reset': remove_node_reset_result.removed | default([])}) }}
      vars:
        __public_keys: [cluster_id, host, node, role, steps, afterwards]

    - name: Print the summary
      ansible.builtin.debug:
        msg: >-
          {{ remove_node_made.summary
          + remove_node_pods.left | map('regex_replace', '$', ': the node failed before this pod had stopped.') | list
          + remove_node_reset_result.left | default([])
          + (remove_node_reset_result is unreachable) | ternary([remove_node_made.host ~ ': not reset, because it no longer answers.'], []) }}
