---
- name: Read the state of the hosts
  ansible.builtin.import_playbook: "kubeadm.ha.{{ recorded_playbook | default('plan') }}"

- name: Record answers for simulated hosts
  hosts: localhost
  gather_facts: false
  tasks:
    - name: Write that of the first host in each group
      ansible.builtin.copy:
        content: "{{ hostvars[groups[item][0]].__cluster_plan_observation | to_json }}"
        dest: "{{ folder }}/{{ item }}.json"
        mode: "0600"
      check_mode: false
      loop: [control_plane, workers]
