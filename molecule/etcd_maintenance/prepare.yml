---
- name: Build a cluster
  ansible.builtin.import_playbook: kubeadm.ha.site

- name: Let etcd reject all writes
  hosts: control_plane
  gather_facts: false
  tasks:
    - name: Read the ID of the member
      kubeadm.ha.etcd_member_info:
      register: found

    - name: Raise the alarm NOSPACE
      ansible.builtin.uri:
        url: https://127.0.0.1:2379/v3/maintenance/alarm
        ca_path: /etc/kubernetes/pki/etcd/ca.crt
        client_cert: /etc/kubernetes/pki/etcd/healthcheck-client.crt
        client_key: /etc/kubernetes/pki/etcd/healthcheck-client.key
        method: POST
        body_format: json
        body: {action: ACTIVATE, alarm: NOSPACE, memberID: "{{ found.members[0].id }}"}
      register: raised
      failed_when: raised.json.alarms is undefined
