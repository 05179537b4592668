---
- name: Read the state of every host
  ansible.builtin.import_tasks: ../../_shared/tasks/observe.yml
  vars:
    __cluster_plan_rolling: false

- name: Decide what each host needs
  ansible.builtin.import_role:
    name: kubeadm.ha.cluster_plan
    tasks_from: _decide
  vars:
    __cluster_plan_returns: true
