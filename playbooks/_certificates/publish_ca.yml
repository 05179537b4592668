---
# This is the last change of a stage, because the plan finds an interrupted last stage by the published CAs.
- name: Publish the CAs
  hosts: certificates_ca_control_planes:certificates_ca_workers
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: End a run that has lost a host
      kubeadm.ha.internal.operation:
        step: gate
      run_once: true

    - name: Publish them, and restart the pods of the system
      kubeadm.ha.cluster_ca_published:
      run_once: true
