---
- name: Check the nodes
  ansible.builtin.import_playbook: ../shared/verify_nodes.yml

- name: Check the versions
  hosts: control_plane:workers
  gather_facts: false
  tasks:
    - name: Check the kubelet
      ansible.builtin.assert:
        that: node.json.status.nodeInfo.kubeletVersion == 'v' ~ lab_versions | last

    - name: Check the API server
      ansible.builtin.uri:
        url: https://{{ cluster_control_plane_endpoint }}/version
        ca_path: /etc/kubernetes/pki/ca.crt
      register: version
      failed_when: version.json.gitVersion != 'v' ~ lab_versions | last
