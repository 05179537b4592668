---
- name: Create the token, discovery hash and certificate key
  kubeadm.ha.join_credentials:
    control_plane: "{{ 'plan_join_control_plane' in __site_groups }}"
    upload_certificates: "{{ 'plan_receive' not in __site_groups }}"
  vars:
    __site_groups: "{{ cluster_plan_made.groups.values() | flatten }}"
  delegate_to: "{{ cluster_plan_made.api_host }}"
  run_once: true
  no_log: true # it returns the credentials
  register: cluster_join_credentials
  ignore_errors: true # the next task fails

- name: Fail with the cause, which no_log has hidden
  ansible.builtin.fail:
    msg: "{{ cluster_join_credentials.msg }}"
  run_once: true
  when: cluster_join_credentials is failed
