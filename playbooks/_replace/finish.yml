---
- name: Finish the replacement
  hosts: replace_api_host
  gather_facts: false
  tasks:
    - name: Wait until the nodes are healthy
      kubeadm.ha.cluster_health:
        endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
        nodes: "{{ replace_made.nodes }}"
        leaders: true
        timeout_seconds: 300
      register: __replace_health

    - name: Spread cluster DNS over several nodes
      kubeadm.ha.cluster_dns:
        nodes: "{{ __replace_health.nodes | list }}"
        after_drains: true

    - name: Let the kubeconfigs name a control plane that stays
      ansible.builtin.include_role:
        name: kubeadm.ha.certificates
        tasks_from: kubeconfigs
      vars:
        __certificates_only_renew: true
      when: replace_made.removed is truthy and lookup('kubeadm.ha.endpoint', external=true) == ''

    - name: Delete the record of the replacement
      kubeadm.ha.internal.replacement_record:
        step: end

    - name: Return the result to AWX and other programs
      ansible.builtin.set_stats:
        data:
          replace_result:
            cluster_id: "{{ replace_made.cluster_id }}"
            hosts: "{{ replace_made.entries | list }}"
            removed: "{{ replace_made.removed }}"

    - name: Print the summary
      ansible.builtin.debug:
        msg: >-
          Replaced: {{ (replace_made.entries | list)[:20] | join(', ') }}{{
          ' and %d more' | format(replace_made.entries | length - 20) if replace_made.entries | length > 20 else '' }}.{{
          ' Remove %s from the inventory, and only then run site.yml, which joins each host in it.' | format(replace_made.removed | join(', '))
          if replace_made.removed else '' }}
