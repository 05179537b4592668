---
# plugins/plugin_utils/_operations/site/differences.py explains these dry runs.
- name: Compare the pod network with its manifests
  ansible.builtin.include_role:
    name: kubeadm.ha.cni
    tasks_from: _compare
    rolespec_validate: false
    apply:
      delegate_to: "{{ cluster_plan_made.api_host }}"
  vars:
    __cni_plan: "{{ cluster_plan_made.network }}"
  when: inventory_hostname == cluster_plan_made.compared.network | default('') # other hosts may lack its variables
  run_once: "{{ not cluster_plan_made.compared.network | default('') }}" # each skip would start a process

- name: Compare the objects of cluster_manifests with the cluster
  kubeadm.ha.internal.cluster_manifests:
    planned: "{{ cluster_plan_made.compared.manifests }}"
  delegate_to: "{{ cluster_plan_made.api_host | default(inventory_hostname, true) }}"
  run_once: true
  check_mode: true
  diff: false
  changed_when: false
  ignore_errors: true # the plan then has a step for them
  register: __site_manifests_compared
  vars:
    ansible_pipelining: true # otherwise Ansible writes the objects to a temporary file on the host
  when: cluster_plan_made.compared.manifests is defined

- name: Add the differences to the steps
  kubeadm.ha.internal.plan_differences:
    compared: "{{ cluster_plan_made.compared }}"
    of_network: "{{ hostvars[cluster_plan_made.compared.network | default(inventory_hostname)].__cni_compared | default({}) }}"
    of_manifests: "{{ __site_manifests_compared }}"
  run_once: true
  register: __site_differences
  when: cluster_plan_made.compared is truthy
