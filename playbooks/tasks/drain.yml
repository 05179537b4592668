---
# The drain of all operations, for one batch of hosts. __drain has the plan's values, and:
#   owner      the operation
#   seconds    the limit for the drain, and for the return of the workloads
#   healthy    the nodes that have to be Ready first
# __drain_work names the tasks that run while the nodes are empty. Without it, the nodes stay cordoned.
- name: End a run that has lost a host or its lease
  kubeadm.ha.operation:
    step: gate
  run_once: true

- name: Wait until the cluster can spare these hosts
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    nodes: "{{ __drain.healthy }}"
    members: "{{ __drain.members | default(omit) }}"
    external_etcd: "{{ __drain.external_etcd | default(omit) }}"
    ready: "{{ __drain_work is defined }}"
    leaders: "{{ __drain_work is defined }}" # the last host may have had them
    drains: "{{ ansible_play_batch | select('in', __drain.names) | map('extract', __drain.names) | list }}"
    timeout_seconds: 300
  delegate_to: "{{ __drain.api_host }}"
  run_once: true
  register: __drain_before

- name: Run the user's tasks before the drain
  ansible.builtin.include_tasks: hook.yml
  loop: [before_drain]
  loop_control: &name
    loop_var: __hook
  vars: &hook
    __hook_files: "{{ __drain.hooks[inventory_hostname] | default({}) }}"
    hook_operation: "{{ __drain.owner }}"
    hook_node: "{{ __drain.names[inventory_hostname] }}"
    hook_control_plane: "{{ __drain.api_host }}"
  when: __drain_work is defined and inventory_hostname in __drain.hooks and inventory_hostname not in __drain.turns.begun

- name: Let cluster DNS survive the drain
  kubeadm.ha.cluster_dns:
    nodes: "{{ __drain.nodes }}"
    after_drains: true
  delegate_to: "{{ __drain.api_host }}"
  run_once: true
  when: __drain_work is defined

- name: Work on the empty node, and uncordon it unless pods do not work there
  block:
    - name: Drain the node
      kubeadm.ha.node_drain:
        name: "{{ __drain.names[inventory_hostname] }}"
        owner: "{{ __drain.owner }}"
        timeout_seconds: "{{ __drain.seconds }}"
      delegate_to: "{{ __drain.api_host }}"
      register: __drain_done
      when: inventory_hostname in __drain.names

    - name: Work on the host
      ansible.builtin.include_tasks: "{{ __drain_work }}_node.yml"
      when: __drain_work is defined

    - name: Try the node before it gets pods again
      ansible.builtin.include_tasks: probe.yml
      vars:
        __probe_node: "{{ __drain.names[inventory_hostname] }}"
        __probe:
          api_host: "{{ __drain.api_host }}"
          nodes: "{{ ansible_play_batch | map('extract', __drain.names) | list }}"
      when: __drain_work is defined and inventory_hostname in __drain.names
  always:
    - name: Record that the node has to pass the probe first
      kubeadm.ha.node_drain:
        name: "{{ __drain.names[inventory_hostname] }}"
        state: noted
        hook: "{{ __drain.owner }}:probe"
      delegate_to: "{{ __drain.api_host }}"
      when: __probe_tried.errors | default('') is truthy

    - name: Uncordon the node, unless it was cordoned before
      kubeadm.ha.node_drain:
        name: "{{ __drain.names[inventory_hostname] }}"
        owner: "{{ __drain.owner }}"
        state: schedulable
      delegate_to: "{{ __drain.api_host }}"
      when: __drain_work is defined and inventory_hostname in __drain.names and __probe_tried.errors | default('') is falsy

- name: Wait until the workloads of the evicted pods are available again
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    workloads: "{{ __drain_before.workloads }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
    timeout_seconds: "{{ __drain.seconds }}"
  delegate_to: "{{ __drain.api_host }}"
  run_once: true
  when: __drain_before.workloads is truthy

- name: Run the user's tasks after the node is back
  ansible.builtin.include_tasks: hook.yml
  loop: [after_node]
  loop_control: *name
  vars: *hook
  when: __drain_work is defined and (inventory_hostname in __drain.hooks or inventory_hostname in __drain.turns.begun)
