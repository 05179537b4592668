---
- name: Install kubeadm
  ansible.builtin.import_role:
    name: kubeadm.ha.kubernetes_packages
  vars:
    kubernetes_packages_only_kubeadm: true
    __kubernetes_packages_kubelet_follows: true
    kubernetes_packages_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"

# A new CRI-O creates all pods of its host again.
- name: Check that etcd can spare the member of this host
  kubeadm.ha.before_shutdown:
  check_mode: true
  when: inventory_hostname in upgrade_made.runtimes and inventory_hostname in groups.control_plane

- name: Upgrade the container runtime, and configure it for this version
  ansible.builtin.import_tasks: container_runtime.yml

- name: Wait until the node is Ready with the new container runtime
  kubeadm.ha.node_ready:
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    runtime_version: "{{ upgrade_made.runtimes[inventory_hostname] }}"
  # An old kubelet may not work with it. Then the wait for the new kubelet follows.
  when: >-
    inventory_hostname in upgrade_made.runtimes and upgrade_made.names[inventory_hostname] in upgrade_made.nodes
    and upgrade_made.kubelets[inventory_hostname] is version('v1.23', '>=')

# If the host reboots after the installation, it starts the new kubelet. So its configuration comes first.
- name: Configure the new kubelet
  kubeadm.ha.kubelet_upgrade:
    version: "{{ cluster_kubernetes_version }}"
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
    restart: false
    defaults: "{{ upgrade_made.protections.kubelet_defaults.options[inventory_hostname].defaults | default(omit) }}"

- name: Install kubelet and kubectl
  ansible.builtin.import_role:
    name: kubeadm.ha.kubernetes_packages
  vars:
    kubernetes_packages_package_manager: "{{ upgrade_made.package_managers[inventory_hostname] }}"

- name: Run the new kubelet
  kubeadm.ha.kubelet_upgrade:
    version: "{{ cluster_kubernetes_version }}"
    endpoint: "{{ lookup('kubeadm.ha.endpoint') }}"
