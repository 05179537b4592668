---
- name: Choose the hosts for the support bundle
  kubeadm.ha.internal.support_bundle:
    step: start
    directory: "{{ health_directory | default(omit, true) }}"
    report: "{{ __health_made.report }}"
  run_once: true
  register: __health_bundle

# One host at a time, so that the limits of the whole bundle leave out the least important hosts.
- name: Collect logs and configurations, for at most 10 minutes
  kubeadm.ha.internal.support_bundle:
    step: collect
    api: "{{ item in cluster_plan_control_plane }}"
  loop: "{{ __health_bundle.hosts }}"
  delegate_to: "{{ item }}"
  run_once: true
  no_log: true # with -vvv, the connection would print what the host sends
  timeout: 120
  ignore_errors: true # noqa: ignore-errors - the index names the hosts that failed
  ignore_unreachable: true # and those that did not answer
  vars:
    ansible_pipelining: true # otherwise Ansible writes the passwords to a temporary file on the host

- name: Write the support bundle
  kubeadm.ha.internal.support_bundle:
    step: write
    directory: "{{ health_directory }}"
    report: "{{ __health_made.report }}"
  run_once: true
