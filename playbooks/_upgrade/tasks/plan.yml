---
- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/observe.yml

- name: Find the minor versions between the present one and the target
  kubeadm.ha.internal.upgrade_path: &request
    control_plane: "{{ cluster_plan_control_plane }}"
    workers: "{{ cluster_plan_workers }}"
    load_balancers: "{{ cluster_plan_load_balancers }}"
    etcd: "{{ cluster_plan_etcd }}"
    scope: "{{ ansible_play_hosts_all }}"
    observation: __cluster_plan_observation
    outside_scope: "{{ __cluster_plan_outside.results }}"
    versions: "{{ upgrade_versions | default([], true) }}"
    batch: "{{ upgrade_batch | default(omit) }}"
    max_nodes: "{{ upgrade_max_nodes | default(omit) }}"
    etcd_image: "{{ upgrade_etcd_image | default(omit) }}"
    network: "{{ upgrade_network | default(omit) }}"
  run_once: true
  register: __upgrade_path

- name: Ask the download server for the newest release of each of them
  ansible.builtin.uri:
    url: "{{ upgrade_release_url | default(cluster_release_url | default('https://dl.k8s.io/release', true)) }}/stable-1.{{ item }}.txt"
    return_content: true
    timeout: 10
  loop: "{{ [] if cluster_bundle | default('', true) else __upgrade_path.unknown_minors }}"
  delegate_to: "{{ __upgrade_path.api_host | default(inventory_hostname, true) }}"
  environment: >-
    {{ hostvars[__upgrade_path.api_host | default(inventory_hostname, true)].cluster_proxy
    | default(cluster_proxy | default({}, true), true) | kubeadm.ha.proxy_environment }}
  run_once: true
  check_mode: false # it changes nothing
  register: __upgrade_newest
  failed_when: false # the plan names each version that is missing

- name: Plan the upgrade
  kubeadm.ha.internal.upgrade_plan:
    <<: *request
    newest_releases: >-
      {{ __upgrade_newest.results | selectattr('status', 'defined') | selectattr('status', 'eq', 200)
      | map(attribute='content') | map('trim') | list }}
  run_once: true
  register: upgrade_made

- name: Check that the cluster can move the pods of a drained node
  kubeadm.ha.cluster_health:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    ready: false
    leaders: true
    timeout_seconds: "{{ 20 if ansible_check_mode else omit }}" # a preview does not wait for a cluster to recover
  delegate_to: "{{ upgrade_made.api_host }}"
  run_once: true
  check_mode: false # it changes nothing
  when: upgrade_made.kubelets | length > 0

- name: Find out what the drains would do to applications
  kubeadm.ha.drain_plan:
    operation: upgrade
    batches: "{{ upgrade_made.turns.drains }}"
    merge: "{{ upgrade_made.merge or omit }}"
    reservations: "{{ upgrade_made.reservations }}"
    timeout_seconds: "{{ upgrade_drain_timeout_seconds | default(omit) }}"
    ignored: "{{ cluster_kubeadm_ignore_preflight_errors | default([], true) }}"
  delegate_to: "{{ upgrade_made.api_host }}"
  run_once: true
  when: upgrade_made.turns.drains | length > 0

- name: Let the new kubeadm rehearse its step
  ansible.builtin.import_tasks: rehearse.yml
  vars:
    __upgrade_rehearsal: "{{ upgrade_made.rehearsals[0] }}"

- name: Put each host into the groups of its steps
  ansible.builtin.import_tasks: ../../_shared/tasks/groups.yml
  vars:
    __operation_groups: "{{ upgrade_made.groups }}"
