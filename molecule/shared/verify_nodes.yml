---
- name: Check the nodes
  hosts: control_plane:workers
  gather_facts: false
  tasks:
    - name: Check that the host is a node that is ready and not cordoned
      ansible.builtin.uri:
        url: https://{{ cluster_control_plane_endpoint }}/api/v1/nodes/{{ inventory_hostname }}
        ca_path: /etc/kubernetes/pki/ca.crt
        client_cert: /var/lib/kubelet/pki/kubelet-client-current.pem
      register: node
      failed_when: >-
        node.json.status.conditions | selectattr('type', 'eq', 'Ready') | map(attribute='status') | first != 'True'
        or node.json.spec.unschedulable is defined
