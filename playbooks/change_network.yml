---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: change_network
    __operation_plan: _change_network/tasks/plan.yml

- name: Run the next network beside the former one
  ansible.builtin.import_playbook: _change_network/begin.yml

- name: Finish what an earlier run has begun
  ansible.builtin.import_playbook: _shared/resume.yml
  vars:
    __resume_plan: "{{ change_network_made }}"

- name: Drain and move the nodes
  ansible.builtin.import_playbook: _change_network/nodes.yml

- name: Remove the network that has no pods any more, and verify
  ansible.builtin.import_playbook: _change_network/finish.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
