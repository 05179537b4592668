---
- name: Check the variables, unless --limit leaves out the controller
  when: inventory_hostname == 'localhost'
  run_once: true
  block:
    - name: Refuse a missing private key
      ansible.builtin.fail:
        msg: >-
          cluster: rehearse_restore_private_key: found none, expected the path of a private key [MissingVariable].
          Set it with -e.
      when:
        - rehearse_restore_private_key | default('') is falsy
        - rehearse_restore_snapshot | default('') != 'latest' # local backups need none

    - name: Refuse an inventory without a control plane
      kubeadm.ha.internal.inventory_check: # without hosts, it names the groups that have other names
        control_plane: []
        workers: []
        load_balancers: []
        scope: []
      when: cluster_plan_control_plane is falsy and rehearse_restore_host | default('') is falsy
