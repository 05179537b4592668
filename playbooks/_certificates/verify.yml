---
- name: Try the nodes whose kubelets have restarted
  hosts: certificates_kubelet:certificates_token:certificates_ca_control_planes:certificates_ca_workers:!etcd
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run a pod on each of them
      ansible.builtin.include_tasks: ../_shared/tasks/probe.yml
      vars:
        __probe_node: "{{ certificates_made.hosts[inventory_hostname].node }}"
        __probe:
          api_host: "{{ groups.control_plane | intersect(certificates_made.hosts | list) | min }}"
          nodes: "{{ ansible_play_batch | map('extract', certificates_made.hosts, 'node') | list }}"
          traffic: false # after an expiry, the pods of the system recover in their own time
      when: not ansible_check_mode and groups.control_plane | default([]) | intersect(certificates_made.hosts | list) is truthy

- name: Verify
  hosts: etcd:control_plane:workers:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Print a summary
      ansible.builtin.debug:
        msg: "{{ certificates_made.summary }}"
      run_once: true
      when: not ansible_check_mode

    - name: List the certificates again
      ansible.builtin.include_role:
        name: kubeadm.ha.certificates
      vars:
        certificates_renewed: "{{ certificates_renew | default(false) | bool }}"
        certificates_rotated: "{{ certificates_made.stage if certificates_made.rotates else 0 }}"
      when: (certificates_renew | default(false) | bool or certificates_made.rotates) and not ansible_check_mode

    - name: Publish the result
      ansible.builtin.set_stats:
        data:
          certificates_result:
            certificates: "{{ certificates_made.certificates }}"
            warnings: "{{ certificates_made.warnings_found }}"
      run_once: true
