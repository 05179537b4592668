---
# The removal of the hosts of this batch. replace.yml also uses it.
#   __removal            the plan for this host
#   __removal_operation  the name of the playbook
#   __removal_seconds    the timeout for the drain, and for the return of the workloads
#   __removal_ignored    the codes that are only warnings
#   __removal_returns    the host comes back, so the caller waits for the workloads, and runs the hook after_node
# The hand-over is first, because a run that is repeated may no longer contact the host.
- name: Move the backups, the keys and the virtual IP to hosts that stay
  ansible.builtin.import_tasks: hand_over.yml
  when: __removal.resets

- name: Run the user's tasks before the drain
  ansible.builtin.import_tasks: hook.yml
  vars:
    __remove_node_hook: before_drain
  when: __removal.hooks is truthy and __removal.begins

- name: Take the host out of the cluster, or keep it
  block:
    - name: Remove the control plane from the load balancers
      ansible.builtin.import_tasks: servers.yml
      vars:
        __load_balancer_without: "{{ __removal.servers }}"

    - name: Drain the node
      ansible.builtin.import_tasks: drain.yml
      when: __removal.drains

    - name: Give the API servers the endpoints of the remaining etcd members, one after the other
      kubeadm.ha.api_server_etcd:
        endpoints: "{{ __removal.etcd_endpoints }}"
      loop: "{{ __removal.followers }}"
      loop_control:
        break_when: __removal_followed is failed
      delegate_to: "{{ item }}"
      register: __removal_followed

    - name: Remove the etcd member, if the others have a quorum
      kubeadm.ha.etcd_member:
        state: absent
        id: "{{ __removal.etcd_member.id }}"
        endpoints: "{{ __removal.etcd_member.endpoints | default(omit) }}"
        ca_file: "{{ __removal.etcd_member.ca_file | default(omit) }}"
        cert_file: "{{ __removal.etcd_member.cert_file | default(omit) }}"
        key_file: "{{ __removal.etcd_member.key_file | default(omit) }}"
        least_voters: "{{ __removal.least_voters }}"
        timeout_seconds: 120
      delegate_to: "{{ __removal.api_host }}"
      when: __removal.etcd_member is truthy
  rescue:
    - name: Keep the node in the cluster
      ansible.builtin.import_tasks: keep_node.yml

- name: Reset the host
  ansible.builtin.import_role:
    name: kubeadm.ha.reset
    public: false
  vars:
    reset_cluster_id: "{{ __removal.cluster_id }}"
    reset_load_balancer: "{{ __removal.balances }}"
  ignore_unreachable: true # if the host fails now, the summary reports it
  when: __removal.resets

# The Node object still records the hook, so that the next run repeats it.
- name: Run the user's tasks after the host has left
  ansible.builtin.import_tasks: hook.yml
  vars:
    __remove_node_hook: after_node
  when: __removal.hooks is truthy and not __removal_returns

- name: Delete the Node object
  kubeadm.ha.cluster_node:
    name: "{{ __removal.node }}"
    state: absent
  delegate_to: "{{ __removal.api_host }}"
  when: __removal.registered
