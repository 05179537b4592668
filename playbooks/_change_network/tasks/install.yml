---
# __installation has the options for the chart of the next network, or for its manifests, or both.
- name: Install the chart of the next network
  kubeadm.ha.helm_release:
    planned: "{{ __installation.chart }}"
  delegate_to: "{{ change_network_made.api_host }}"
  run_once: true
  vars:
    ansible_pipelining: true # otherwise Ansible writes the values to a temporary file on the host
  when: __installation.chart is defined

- name: Apply the objects of the next network
  ansible.builtin.include_role:
    name: kubeadm.ha.cni
    tasks_from: cluster
    apply:
      delegate_to: "{{ change_network_made.api_host }}"
  vars:
    __cni_plan: "{{ __installation.manifests }}"
  run_once: true
  when: __installation.manifests | default({}) is truthy
