---
- name: Build a cluster
  ansible.builtin.import_playbook: kubeadm.ha.site

- name: Let all hosts need a reboot
  hosts: control_plane:workers
  gather_facts: false
  tasks:
    - name: Create the file that an update of the kernel creates
      ansible.builtin.copy:
        dest: /run/reboot-required
        content: ""
        mode: "0644"
