---
- name: Run the approver on each control plane
  hosts: plan_pool_approver
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Install python3-cryptography
      kubeadm.ha.host_packages:
        name: python3-cryptography
        use: "{{ __pools_made.package_managers[inventory_hostname] }}"
      when: __pools_made.record is truthy

    - name: Run the approver
      ansible.builtin.import_tasks: tasks/approver.yml

- name: Apply the rules before a pool gets a token
  hosts: plan_pool_rules
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks: &rules
    - name: Bring the record, the permissions and the policy to the inventory's state
      kubeadm.ha.internal.pool_rules:
        record: "{{ __pools_made.record }}"

- name: Keep the tokens and the user data
  hosts: plan_pool_tokens
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks:
    - name: Revoke, create or renew the token, and write the user data
      kubeadm.ha.internal.pool_token:
        pool: "{{ item.pool }}"
        revoked: "{{ item.revoked }}"
        kept: "{{ item.kept }}"
        hours: "{{ item.hours }}"
        path: "{{ item.path }}"
        user_data: "{{ item.user_data }}"
      loop: "{{ __pools_made.tokens }}"
      loop_control:
        label: "{{ item.pool }}"

- name: Remove the rules after the last token
  hosts: plan_pool_removal
  gather_facts: false
  any_errors_fatal: true
  max_fail_percentage: 0
  tasks: *rules
