---
- name: Find the minor versions between the present one and the target
  kubeadm.ha.internal.upgrade_plan: &plan
    control_plane: "{{ upgrade_control_plane }}"
    workers: "{{ upgrade_workers }}"
    load_balancers: "{{ upgrade_load_balancers }}"
    etcd: "{{ upgrade_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: "{{ upgrade_observation }}"
    outside_scope: "{{ upgrade_outside }}"
    versions: "{{ upgrade_versions | default([], true) + __upgrade_releases }}"
    batch: "{{ '1' if upgrade_batch in ('', none) else upgrade_batch }}"
    max_nodes: "{{ '' if upgrade_max_nodes is none else upgrade_max_nodes }}"
    etcd_image: "{{ upgrade_etcd_image }}"
    network: "{{ upgrade_network }}"
    decide: "{{ __upgrade_newest is defined }}"
  run_once: true
  register: __upgrade_way

- name: Ask the download server for the newest release of each of them
  ansible.builtin.uri:
    url: "{{ upgrade_release_url }}/stable-1.{{ item }}.txt"
    return_content: true
    timeout: 10
  loop: "{{ [] if cluster_bundle | default('', true) else __upgrade_way.between }}"
  delegate_to: "{{ __upgrade_way.api_host | default(inventory_hostname, true) }}"
  environment: >-
    {{ hostvars[__upgrade_way.api_host | default(inventory_hostname, true)].cluster_proxy
    | default(cluster_proxy | default({}, true), true) | kubeadm.ha.proxy_environment }}
  run_once: true
  check_mode: false # it changes nothing
  register: __upgrade_newest
  failed_when: false # the plan names each version that is missing

- name: Plan the upgrade
  kubeadm.ha.internal.upgrade_plan: *plan
  run_once: true
  register: upgrade_made

- name: Check that the cluster can move the pods of a drained node
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    ready: false
    leaders: true
  delegate_to: "{{ upgrade_made.api_host }}"
  run_once: true
  check_mode: false # it changes nothing
  when: upgrade_made.kubelets | length > 0

- name: Find out what the drains would do to applications
  kubeadm.ha.drain_plan:
    operation: upgrade
    batches: "{{ upgrade_made.turns.drains }}"
    timeout_seconds: "{{ upgrade_drain_timeout_seconds | default(omit) }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  delegate_to: "{{ upgrade_made.api_host }}"
  run_once: true
  when: upgrade_made.turns.drains | length > 0

- name: Put each host into the groups of its steps
  ansible.builtin.group_by:
    key: "{{ item }}"
  loop: "{{ upgrade_made.groups[inventory_hostname] }}"
  changed_when: false # changes only the in-memory inventory, not the host
