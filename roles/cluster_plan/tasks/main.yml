---
- name: Check, and look at every host
  ansible.builtin.import_tasks: look.yml
  vars:
    __cluster_plan_rolling: false # other playbooks change one node after the other

- name: Decide
  ansible.builtin.import_tasks: _decide.yml
