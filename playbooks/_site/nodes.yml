---
- name: Prepare the nodes and the etcd hosts
  hosts: control_plane:workers:etcd:&plan_prepare:!cluster_dead:!cluster_kept
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for downloads
  gather_facts: false
  any_errors_fatal: true # no host joins until all of them are prepared
  tasks:
    - name: Prepare the host
      ansible.builtin.import_tasks: tasks/prepare.yml

- name: Run a proxy on each node
  hosts: plan_local_proxy:!cluster_dead
  environment: "{{ cluster_proxy | default({}, true) | kubeadm.ha.proxy_environment }}" # for packages
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Run the proxy
      ansible.builtin.import_tasks: tasks/local_proxy.yml

- name: Import the images of the bundle
  hosts: plan_images:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Import the images
      ansible.builtin.import_tasks: tasks/images.yml

- name: Prepare the network of the nodes
  hosts: control_plane:workers:&plan_prepare:!cluster_dead:!cluster_kept
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Prepare the network of the node
      ansible.builtin.import_tasks: tasks/node_network.yml

- name: Start kubelets that have stopped
  hosts: plan_kubelet_start:!cluster_dead
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Start the kubelet
      kubeadm.ha.service_config:
        name: kubelet.service
        started: true
