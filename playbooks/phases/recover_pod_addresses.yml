---
- name: Give pods addresses that Calico has reserved, one node at a time
  hosts: recover_pod_addresses:!cluster_dead
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Restart the pods that have another address
      kubeadm.ha.pod_addresses:
        cri_socket: "{{ __cluster_plan_observation.cri_socket | default(omit, true) }}"
      register: __recover_restarted

    # The next node may have the last working pod of the same application.
    - name: Leave the other nodes alone if a pod has not come back
      ansible.builtin.meta: end_play
      when: not __recover_restarted.complete
