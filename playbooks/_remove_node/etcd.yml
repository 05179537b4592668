---
- name: Update the etcd endpoints of API servers, one after the other
  hosts: remove_node_etcd_endpoints
  gather_facts: false
  serial: 1
  max_fail_percentage: 0
  tasks:
    - name: Use the endpoints of the remaining members
      kubeadm.ha.api_server_etcd:
        endpoints: "{{ remove_node_made.etcd_endpoints }}"

- name: Remove the etcd member
  hosts: remove_node_member
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Remove the member, or restore the node and the load balancers
      block:
        - name: Remove the member, if the others have a quorum
          kubeadm.ha.etcd_member:
            state: absent
            id: "{{ remove_node_made.etcd_member.id }}"
            endpoints: "{{ remove_node_made.etcd_member.endpoints | default(omit) }}"
            ca_file: "{{ remove_node_made.etcd_member.ca_file | default(omit) }}"
            cert_file: "{{ remove_node_made.etcd_member.cert_file | default(omit) }}"
            key_file: "{{ remove_node_made.etcd_member.key_file | default(omit) }}"
            least_voters: "{{ remove_node_least_voters | default(omit) }}"
            timeout_seconds: 120
      rescue:
        - name: Keep the node in the cluster
          ansible.builtin.import_tasks: tasks/keep_node.yml
