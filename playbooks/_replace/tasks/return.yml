---
# The plan of a repair keeps the settings, the charts and the manifests of the cluster as they are.
- name: Decide what the new systems need
  ansible.builtin.import_tasks: ../../_site/tasks/plan_again.yml
  vars:
    __site_mode: repair
    __cluster_plan_scope: "{{ ansible_play_batch }}"

- name: Stop at a host that load balancers and etcd know by another address
  ansible.builtin.fail:
    msg: >-
      {{ inventory_hostname }}: address: found {{ __host.address }}, expected {{ __turn.address }}, as before [UnknownAddress].
      Give the host its former address. Or run site.yml, which tells the other hosts. Then run the same command again.
  vars:
    __host: "{{ cluster_plan_made.hosts[inventory_hostname] }}"
  when: __turn.has_peers and 'plan_prepare' in __host.groups and __host.address not in ('', __turn.address)

# The roles add their defaults to the variables of this play, and the record must have only those of the user.
- name: Note the settings for the record of the preparation
  ansible.builtin.set_fact:
    __site_host_settings: "{{ lookup('kubeadm.ha.host_settings', cluster_plan_check.collection) | string }}"
  no_log: true # they have passwords

- name: Pass taints on to the new systems
  ansible.builtin.import_tasks: taints.yml
  vars:
    __former_hosts: "{{ ansible_play_batch }}"
    __record_host: "{{ __turn.api_host }}"

- name: Do the steps of site.yml for these hosts
  ansible.builtin.include_tasks: build.yml
  vars:
    __site_plan: "{{ cluster_plan_made }}"
    __steps: "{{ cluster_plan_made.hosts[inventory_hostname].groups }}"
    __site_given: "{{ replace_made.given or cluster_plan_made.given }}"
    __cluster_verify_ends_run: false
    __is_node: "{{ inventory_hostname in cluster_plan_made.node_labels }}"

- name: Wait until the evicted workloads are available again
  ansible.builtin.import_tasks: ../../_shared/tasks/wait_for_workloads.yml
  vars:
    __drain:
      api_host: "{{ __turn.api_host }}"
      seconds: "{{ __turn_seconds }}"
  when: __drain_before.workloads is defined

- name: Run the user's tasks after the node is back
  ansible.builtin.include_tasks: ../../_shared/tasks/hook.yml
  loop: [after_node]
  loop_control:
    loop_var: __hook
  vars:
    __hook_files: "{{ __turn.hooks }}"
    hook_operation: replace
    hook_node: "{{ cluster_plan_made.hosts[inventory_hostname].node_name }}"
    hook_control_plane: "{{ __turn.api_host }}"
  when: __turn.node is truthy and 'after_node' in __turn.hooks
