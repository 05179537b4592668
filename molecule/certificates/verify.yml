---
- name: Check the nodes
  ansible.builtin.import_playbook: ../shared/verify_nodes.yml

- name: Check the certificates
  hosts: control_plane
  gather_facts: false
  tasks:
    - name: Check with kubeadm that none expires within days
      ansible.builtin.command: kubeadm certs check-expiration # another program than the collection
      register: report
      changed_when: false # it only reads
      failed_when: report.stdout is not search('apiserver .* 36\dd ') or report.stdout is search(' \dd ')
