---
# A pod that a new node gets before its taints would stay on it. A control plane joins with kubeadm's taint.
- name: Read the taints of the former nodes
  kubeadm.ha.internal.replacement_record:
    step: taints
    hosts: "{{ __former_hosts | intersect(groups.workers | default([])) }}"
  delegate_to: "{{ __record_host }}"
  run_once: true
  register: __former

- name: Let the new nodes register with them
  ansible.builtin.set_fact:
    __worker_join_taints: "{{ item.value }}"
  loop: "{{ __former.taints | dict2items }}"
  delegate_to: "{{ item.key }}"
  delegate_facts: true
  run_once: true
