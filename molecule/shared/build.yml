---
- name: Build a cluster
  ansible.builtin.import_playbook: kubeadm.ha.site

- name: Save the ID of the cluster, which confirms a reset or a restore
  hosts: cp1
  gather_facts: false
  tasks:
    - name: Read the hash of the CA
      kubeadm.ha.cluster_health:
        endpoint: "{{ cluster_control_plane_endpoint }}"
      register: health

    - name: Save its beginning
      ansible.builtin.copy:
        dest: "{{ molecule_ephemeral_directory }}/cluster_id"
        content: "{{ health.ca.removeprefix('sha256:')[:12] }}"
        mode: "0644"
      delegate_to: localhost
