---
- name: Finish the removal
  hosts: remove_node_api_host
  gather_facts: false
  vars:
    __results: "{{ __removal_order | map('extract', hostvars, '__removal_result') }}"
  tasks:
    - name: Let the kubeconfigs name a control plane that stays
      ansible.builtin.include_role:
        name: kubeadm.ha.certificates
        tasks_from: kubeconfigs
      vars:
        __certificates_only_renew: true
      when: "'control plane' in __results | map(attribute='role') and lookup('kubeadm.ha.endpoint', external=true) == ''"

    - name: Return the result to AWX and other programs
      ansible.builtin.set_stats:
        data:
          remove_node_result: "{{ __results | first | combine({'removals': __results}) }}"

    - name: Print the summary
      ansible.builtin.debug:
        msg: "{{ __removal_order | map('extract', hostvars, '__removal_summary') | flatten }}"
