---
- name: Check the cluster
  hosts: cp1
  gather_facts: false
  tasks:
    - name: Wait for all nodes and members
      kubeadm.ha.cluster_health:
        endpoint: "{{ cluster_control_plane_endpoint }}"
        nodes: [cp1, cp3, w1]
        members: [cp1, cp3]

- name: Check the nodes
  ansible.builtin.import_playbook: ../shared/verify_nodes.yml

- name: Check the label
  hosts: w1
  gather_facts: false
  tasks:
    - name: Check that the worker has it
      ansible.builtin.assert:
        that: node.json.metadata.labels['example.com/rack'] == 'a'
