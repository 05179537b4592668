---
- name: Delete the token and the uploaded certificates
  kubeadm.ha.join_credentials:
    state: absent
    token_id: "{{ cluster_join_credentials.token_id | default(omit) }}"
  delegate_to: "{{ cluster_plan_made.api_host }}"
  run_once: true

- name: End the run if a rehearsal has failed
  ansible.builtin.fail:
    msg: "The run has stopped.\n{{ __site_join_refusals | join('\n') }}"
  run_once: true
  when: __site_join_refusals | default([]) is truthy

- name: Fail if a join has failed
  ansible.builtin.fail:
    msg: "{{ cluster_join_failure }}"
  when: cluster_join_failure is defined
