---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: reset
    __operation_plan: _reset/tasks/plan.yml

- name: Reset the hosts
  hosts: control_plane:workers:etcd:load_balancers:!cluster_dead
  gather_facts: false
  roles:
    - role: kubeadm.ha.reset
      reset_cluster_id: "{{ reset_plan_made.cluster_id }}"
      reset_load_balancer: "{{ inventory_hostname in groups.load_balancers | default([]) }}"
      reset_node: "{{ inventory_hostname in [groups.control_plane, groups.workers, groups.etcd] | select('defined') | flatten }}"

- name: Report the result
  hosts: control_plane:workers:etcd:load_balancers:!cluster_dead
  gather_facts: false
  vars:
    reset_by_host: "{{ dict(ansible_play_hosts | zip(ansible_play_hosts | map('extract', hostvars, 'reset_made') | map(attribute='removed'))) }}"
  tasks:
    - name: Set statistics
      ansible.builtin.set_stats:
        data:
          reset_result:
            cluster_id: "{{ reset_plan_made.cluster_id }}"
            removed: "{{ reset_by_host }}"
      run_once: true

    - name: Print the summary
      ansible.builtin.debug:
        msg: "{{ lookup('ansible.builtin.template', '_reset/summary.j2').splitlines() }}"
      run_once: true

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
