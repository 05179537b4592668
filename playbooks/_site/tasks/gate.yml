---
# Only for plays that have no hosts in a run without changes. recover.yml goes on without the lease.
- name: End a run that has lost its lease
  kubeadm.ha.internal.operation:
    step: hold
  run_once: true
