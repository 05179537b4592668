---
- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/observe.yml
  vars:
    __cluster_plan_rolling: false # only other playbooks take one node down after the other

- name: Decide what each host needs
  ansible.builtin.import_tasks: decide.yml
  vars:
    __site_mode: build
