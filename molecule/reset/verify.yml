---
- name: Check the hosts
  hosts: control_plane:workers
  gather_facts: false
  tasks:
    - name: Check that no keys and no data are left
      ansible.builtin.find:
        paths: [/etc/kubernetes, /var/lib/etcd, /var/lib/kubelet/pki]
        recurse: true
      register: files
      failed_when: files.matched > 0

    - name: Check that neither etcd, nor an API server, nor a kubelet listens
      ansible.builtin.wait_for:
        port: "{{ item }}"
        state: stopped
        timeout: 1
      loop: [2379, 6443, 10250]
