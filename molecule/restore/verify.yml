---
- name: Check the data
  hosts: cp1
  gather_facts: false
  tasks:
    - name: Check that the objects of the snapshot are back
      ansible.builtin.uri:
        url: https://{{ cluster_control_plane_endpoint }}/api/v1/namespaces/kube-public/configmaps/cluster-info
        ca_path: /etc/kubernetes/pki/ca.crt

- name: Check the nodes
  ansible.builtin.import_playbook: ../shared/verify_nodes.yml
