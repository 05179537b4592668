---
- name: Join the node, and keep an error until the credentials are deleted
  ignore_unreachable: true # otherwise, the run could end before it deletes the credentials
  when: __site_join_refusals | default([]) is falsy
  block:
    - name: Renew credentials that expire soon
      kubeadm.ha.join_credentials:
        token: "{{ cluster_join_credentials.token }}"
        certificate_key: "{{ cluster_join_credentials.certificate_key | default(omit) }}"
      delegate_to: "{{ cluster_plan_made.api_host }}"
      no_log: true # its arguments are credentials
      vars:
        ansible_pipelining: true # otherwise Ansible writes them to a temporary file on the host
      when: now(utc=true).strftime('%Y-%m-%dT%H:%M:%SZ') > cluster_join_credentials.renew_after | default('none')

    - name: Join the node
      ansible.builtin.import_tasks: join.yml

    - name: Fail for a host that became unreachable
      ansible.builtin.fail:
        msg: >-
          {{ inventory_hostname }}: connection: found no answer while the host joined, expected one [Unreachable].
          Start the host, and run the same command again. It continues the join.
      when: (control_plane_join_result | default(worker_join_result)).unreachable | default(false)
  rescue:
    - name: Keep the error of the join
      ansible.builtin.set_fact:
        cluster_join_failure: "{{ ansible_failed_result.msg }}"
