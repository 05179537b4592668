---
- name: Check etcd
  hosts: control_plane
  gather_facts: false
  tasks:
    - name: Check that it has no alarm
      ansible.builtin.uri:
        url: https://127.0.0.1:2379/v3/maintenance/alarm
        ca_path: /etc/kubernetes/pki/etcd/ca.crt
        client_cert: /etc/kubernetes/pki/etcd/healthcheck-client.crt
        client_key: /etc/kubernetes/pki/etcd/healthcheck-client.key
        method: POST
        body_format: json
        body: {action: GET}
      register: listed
      failed_when: listed.json.alarms is defined
