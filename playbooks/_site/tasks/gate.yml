---
# Only for plays that have no hosts in a run without changes. A repair goes on without the lease, and a restore has its own gate.
- name: End a run that has lost its lease
  kubeadm.ha.internal.operation:
    step: hold
  run_once: true
  when: cluster_plan_made.mode == 'build'
