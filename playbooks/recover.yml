---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: recover
    __operation_plan: _recover/tasks/plan.yml

- name: Delete snapshots that earlier runs have decrypted
  hosts: control_plane:etcd:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Delete the decrypted snapshot
      ansible.builtin.import_tasks: _recover/tasks/delete_decrypted_snapshot.yml

- name: Repair members and nodes, or restore etcd in place if the control planes cannot be rebuilt
  ansible.builtin.import_playbook: _recover/repairs.yml

- name: Plan the rest of a repair
  ansible.builtin.import_playbook: _recover/rest_of_repair.yml

# From here on, these are the phases of site.yml, with those of a restore between them.
- name: Begin the restore
  ansible.builtin.import_playbook: _recover/begin.yml

- name: Prepare the hosts
  ansible.builtin.import_playbook: _site/hosts.yml

- name: Run the load balancers and the virtual IP
  ansible.builtin.import_playbook: _site/load_balancers.yml

- name: Prepare the nodes (preflight, container runtime, binaries)
  ansible.builtin.import_playbook: _site/nodes.yml

- name: Restore the data
  ansible.builtin.import_playbook: _recover/data.yml

- name: Run etcd on its own hosts
  ansible.builtin.import_playbook: _site/etcd.yml

- name: Build the first control plane on the restored data
  ansible.builtin.import_playbook: _recover/control_plane.yml

- name: Change the settings of the running nodes
  ansible.builtin.import_playbook: _site/settings.yml

- name: Complete the first control plane
  ansible.builtin.import_playbook: _site/first_control_plane.yml

- name: Join the other nodes
  ansible.builtin.import_playbook: _site/joins.yml

- name: Remove the rules for policies that nothing keeps up any more
  ansible.builtin.import_playbook: _recover/policies.yml

- name: Install the charts, clean up, and verify
  ansible.builtin.import_playbook: _site/finish.yml

- name: Report no success after the loss of a host
  ansible.builtin.import_playbook: _recover/gate.yml

- name: Restart pods with stale addresses
  ansible.builtin.import_playbook: _recover/pod_addresses.yml

- name: Encrypt the former data of etcd
  ansible.builtin.import_playbook: _recover/encrypt.yml

- name: Check what the repair has left
  ansible.builtin.import_playbook: _recover/check.yml

- name: Report the repair
  # The other hosts only show whether they have failed. An inventory can have a node with the name localhost.
  hosts: >-
    {{ ('localhost' in groups.cluster_dead | default([]))
    | ternary('localhost', 'localhost:control_plane:workers:load_balancers:etcd:!cluster_dead') }}
  connection: local
  gather_facts: false
  run_once: true
  vars:
    finished: "{{ ansible_play_hosts | length == ansible_play_hosts_all | length }}"
    # Hosts that the inventory has in cluster_dead have no result. After a diagnosis, all hosts are in that group.
    nodes: "{{ groups.control_plane + groups.workers | default([]) }}"
    planned: "{{ nodes | map('extract', hostvars, 'recover_made') | select('defined') | first }}"
    checked: "{{ nodes | map('extract', hostvars, '__recover_checked') | select('defined') | first | default({}) }}"
    made: "{{ planned | combine({'cases': checked.cases | default(planned.cases)}) }}"
    restore: "{{ made.restore | default({}) | dict2items | selectattr('key', 'in', ['source', 'age_seconds', 'differences', 'steps']) | items2dict }}"
    started: "{{ (nodes | map('extract', hostvars, 'cluster_plan_check') | select('defined') | first).checked_at }}"
  tasks:
    - name: Set the statistic recover_made
      ansible.builtin.set_stats:
        data:
          recover_result: &result "{{ made | combine({'seconds': now().strftime('%s') | int - started | int, 'restore': restore}) }}"
          recovery_made: *result # its name in release 0.1

    - name: Print a summary
      ansible.builtin.debug:
        msg: "{{ lookup('ansible.builtin.template', '_recover/summary.j2').splitlines() }}"
      when: made.applied

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
