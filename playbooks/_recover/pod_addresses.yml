---
- name: Give pods addresses that are reserved for them, one node at a time
  hosts: recover_pod_addresses:!cluster_dead
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  vars:
    # Otherwise the run is a restore, which prints its summary before it fails.
    __recover_is_planned: "{{ 'restart pods' in recover_made.actions | map(attribute='kind') }}"
  tasks:
    - name: End a run that has lost a host
      kubeadm.ha.internal.operation:
        step: gate

    - name: Restart the pods that have another address
      kubeadm.ha.pod_addresses:
        cri_socket: "{{ __cluster_plan_observation.cri_socket | default(omit, true) }}"
      register: __recover_restarted
      failed_when: __recover_restarted is failed or not (__recover_is_planned | bool or __recover_restarted.complete)
      ignore_errors: "{{ not __recover_is_planned | bool }}" # the run fails at its end # noqa: ignore-errors

    - name: Fail if a planned repair is not complete
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }}: pod {{ __recover_restarted.pods | last }}: found that it is not Ready after its restart,
          expected a Ready pod [StalePodAddress]. Repair it, and run the same command again.
      when: __recover_is_planned | bool and not __recover_restarted.complete

    # The next node may have the last working pod of the same application.
    - name: Leave the other nodes alone if a pod has not come back
      ansible.builtin.meta: end_play
      when: __recover_restarted is failed or not __recover_restarted.complete
