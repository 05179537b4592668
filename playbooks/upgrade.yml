---
- name: Plan
  ansible.builtin.import_playbook: _shared/open.yml
  vars:
    __operation: upgrade
    __operation_plan: _upgrade/tasks/plan.yml

- name: Finish what an earlier run has begun
  ansible.builtin.import_playbook: _shared/resume.yml
  vars:
    __resume_plan: "{{ upgrade_made }}"

- name: Download and check before the first change
  ansible.builtin.import_playbook: _upgrade/prepare.yml

- name: Take a snapshot
  ansible.builtin.import_playbook: _upgrade/snapshot.yml

- name: Upgrade kube-vip and the pod network
  ansible.builtin.import_playbook: _upgrade/network.yml

- name: Upgrade the etcd hosts, and members that are too old
  ansible.builtin.import_playbook: _upgrade/etcd.yml

- name: Upgrade the control plane pods, one minor version at a time
  ansible.builtin.import_playbook: _upgrade/control_planes.yml

- name: Drain each node, and upgrade its kubelet and its container runtime
  ansible.builtin.import_playbook: _upgrade/nodes.yml

- name: Keep etcd from beginning a new cluster after a loss of its data
  ansible.builtin.import_playbook: _upgrade/etcd_protection.yml

- name: Encrypt the Secrets of a cluster that stores them as plain text
  ansible.builtin.import_playbook: _upgrade/encryption.yml

- name: Enforce NetworkPolicy objects
  ansible.builtin.import_playbook: _upgrade/policies.yml

- name: Verify, and record the new versions
  ansible.builtin.import_playbook: _upgrade/finish.yml

- name: Return the result
  ansible.builtin.import_playbook: _shared/close.yml
