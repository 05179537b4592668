---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: reboot
    __operation_plan: _reboot/tasks/plan.yml

- name: Wait for the hosts of an interrupted run
  ansible.builtin.import_playbook: _reboot/wait.yml

- name: Finish what an earlier run has begun
  ansible.builtin.import_playbook: _shared/resume.yml
  vars:
    __resume_plan: "{{ reboot_made }}"

- name: Drain and reboot the servers, then the workers
  ansible.builtin.import_playbook: _reboot/nodes.yml

- name: Reboot the load balancers
  ansible.builtin.import_playbook: _reboot/load_balancers.yml

- name: Install the updates that need no reboot
  ansible.builtin.import_playbook: _reboot/updates.yml

- name: Verify
  ansible.builtin.import_playbook: _reboot/finish.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
