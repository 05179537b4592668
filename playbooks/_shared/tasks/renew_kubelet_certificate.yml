---
- name: Make a bootstrap token
  kubeadm.ha.join_credentials:
  delegate_to: "{{ __kubelet_api_host }}"
  run_once: true
  no_log: true # it returns the token
  register: certificates_credentials
  ignore_errors: true # the next task fails

- name: Fail with the cause, which no_log has hidden
  ansible.builtin.fail:
    msg: "{{ certificates_credentials.msg }}"
  run_once: true
  when: certificates_credentials is failed

- name: Renew the kubelet's certificates, and delete the token in any case
  block:
    - name: Renew the kubelet's certificates, and restart the kubelet
      kubeadm.ha.kubelet_certificate:
        days: "{{ __kubelet_days }}"
        replace_client: "{{ __kubelet_other_ca }}"
        token: "{{ certificates_credentials.token | default(omit) }}"
      vars:
        ansible_pipelining: true # without it, Ansible would write the token to a file on the host
  always:
    - name: Delete the token
      kubeadm.ha.join_credentials:
        state: absent
        token_id: "{{ certificates_credentials.token_id | default(omit) }}"
      delegate_to: "{{ __kubelet_api_host }}"
      run_once: true
