---
- name: Refuse an inventory with other groups
  ansible.builtin.import_playbook: phases/no_hosts.yml

# Without any_errors_fatal, which would end the run before the plan names the hosts that do not answer. The plan stops all
# hosts, because its task has run_once.
- name: Check if the hosts may be reset
  hosts: control_plane:workers:etcd:load_balancers
  gather_facts: false
  tasks:
    - name: Refuse tags
      ansible.builtin.import_tasks: tasks/refuse_tags.yml
      tags: always

    - name: Plan the reset
      ansible.builtin.import_role:
        name: kubeadm.ha.reset_plan
        rolespec_validate: false # it would run on each host before the variables are checked
      vars:
        reset_plan_confirm: "{{ reset_confirm | default('') }}"
        reset_plan_outside: "{{ groups.control_plane | default([]) + groups.etcd | default([]) }}"
        reset_plan_load_balancers: "{{ groups.load_balancers | default([]) }}"

- name: Reset the hosts
  hosts: control_plane:workers:etcd:load_balancers
  gather_facts: false
  roles:
    - role: kubeadm.ha.reset
      reset_cluster_id: "{{ reset_plan_made.cluster_id }}"
      reset_load_balancer: "{{ inventory_hostname in groups.load_balancers | default([]) }}"
      reset_node: "{{ inventory_hostname in [groups.control_plane, groups.workers, groups.etcd] | select('defined') | flatten }}"

- name: Report the result
  hosts: control_plane:workers:etcd:load_balancers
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
          # Their names in release 0.1.
          reset_cluster_id: "{{ reset_plan_made.cluster_id }}"
          reset_removed: "{{ reset_by_host }}"
      run_once: true

    - name: Print the summary
      ansible.builtin.debug:
        msg: "{{ lookup('ansible.builtin.template', 'reset_summary.j2').splitlines() }}"
      run_once: true
