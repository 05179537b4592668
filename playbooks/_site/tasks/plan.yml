---
- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/observe.yml
  vars:
    __cluster_plan_rolling: false # only other playbooks take one node down after the other

- name: Plan the build
  ansible.builtin.import_tasks: plan_build.yml
