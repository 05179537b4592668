---
- name: Prepare the nodes
  hosts: control_plane:workers
  gather_facts: false
  roles:
    - kubeadm.ha.preflight
    - kubeadm.ha.container_runtime
    - kubeadm.ha.kubernetes_packages
    - kubeadm.ha.cni

- name: Initialise the cluster
  hosts: cp1
  gather_facts: false
  roles:
    - role: kubeadm.ha.control_plane_init
      control_plane_init_address: 10.210.0.21
  post_tasks:
    - name: Apply the objects of the pod network
      ansible.builtin.import_role:
        name: kubeadm.ha.cni
        tasks_from: cluster

- name: Join the other nodes
  hosts: cp3:w1
  gather_facts: false
  tasks:
    - name: Create credentials
      kubeadm.ha.join_credentials:
        control_plane: true
      delegate_to: cp1
      run_once: true
      no_log: true
      register: credentials
      changed_when: false # they are deleted below

    - name: Join as a control plane
      ansible.builtin.import_role:
        name: kubeadm.ha.control_plane_join
      vars:
        control_plane_join_credentials: "{{ credentials }}"
        control_plane_join_address: 10.210.0.23
      when: inventory_hostname in groups.control_plane

    - name: Join as a worker
      ansible.builtin.import_role:
        name: kubeadm.ha.worker_join
      vars:
        worker_join_credentials: "{{ credentials }}"
      when: inventory_hostname in groups.workers

    - name: Delete the credentials
      kubeadm.ha.join_credentials:
        state: absent
        token_id: "{{ credentials.token_id | default(omit) }}"
      delegate_to: cp1
      run_once: true
      changed_when: false # this run created them

- name: Label the worker
  hosts: cp1
  gather_facts: false
  roles:
    - role: kubeadm.ha.node_labels
      node_labels_nodes:
        - name: w1
          labels: {example.com/rack: a}
