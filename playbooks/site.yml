---
# The plan puts the hosts into these groups, which exist only during the run:
#   plan_kubespray                                 nodes whose kubelets move from kubespray's files to kubeadm's
#   plan_kubespray_folder, plan_kubespray_proxy    hosts that join a cluster of kubespray; nodes that no longer need its proxy
#   plan_interrupted_packages, plan_expired_keys   hosts whose package manager needs a repair first
#   plan_firewall                                  hosts whose firewall the run opens
#   plan_prepare                                   hosts whose configuration differs from the wanted one
#   plan_virtual_ip, plan_kube_vip                 hosts that can have the virtual IP, with keepalived or kube-vip
#   plan_local_proxy                               nodes whose own proxy is new, has changed, or lacks a control plane
#   plan_local_proxy_permissions                   one node, if such proxies lack their permissions
#   plan_etcd_client                               control planes that need a client certificate for etcd
#   plan_etcd_endpoints                            control planes whose API server uses old endpoints of etcd
#   plan_node_address                              nodes with a wrong address
#   plan_control_plane_settings, plan_kubelet_settings, plan_cluster_settings   where settings change
#   plan_node_endpoint, plan_cluster_endpoint      nodes with another endpoint; all hosts, if ConfigMaps have one
#   plan_former_endpoint                           load balancers that serve the former endpoint until the others have moved
#   plan_former_proxy                              nodes whose own proxy was the former endpoint
#   plan_cryptography, plan_files                  control planes that get sealed data, and files of the inventory
#   plan_security, plan_security_end               hosts whose modes, owners or services change for the profile
#   plan_kubelet_names, plan_kubelets_first        all nodes, if their kubelets get names or certificates
#   plan_encryption_keys, plan_encryption          control planes, if they get keys, and if Secrets get another one
#   plan_copy_files                                joining control planes, if the others have files to copy
#   plan_initialise                                the first control plane of a new cluster
#   plan_join, plan_join_control_plane             joining hosts, and the control planes among them
#   plan_receive                                   joining control planes that get copies of the certificates
#   plan_labels                                    existing nodes whose labels or taints change
#   plan_network, plan_dns                         all nodes, if objects of the pod network change or DNS pods move
#   plan_uncordon                                  joining nodes that an interrupted run left cordoned
#   plan_images, plan_old_images                   hosts that get images of the bundle, or keep some that they no longer need
#   plan_backup                                    control planes that need the timer for backups, or have it
#   plan_charts                                    all nodes, if releases of Helm change
# Other playbooks can add two groups before they import this one:
#   cluster_dead                                   hosts that the run leaves out; the inventory can also have this group
#   cluster_kept                                   healthy hosts that a repair does not prepare again
- name: Plan
  ansible.builtin.import_playbook: plan.yml

- name: Prepare the hosts (load balancers, preflight, container runtime, binaries)
  ansible.builtin.import_playbook: phases/hosts.yml

- name: Run etcd on its own hosts
  ansible.builtin.import_playbook: phases/etcd.yml

- name: Change the settings of a running cluster
  ansible.builtin.import_playbook: phases/settings.yml

- name: Create the first control plane
  ansible.builtin.import_playbook: phases/first_control_plane.yml

- name: Join the other nodes
  ansible.builtin.import_playbook: phases/joins.yml

- name: Install the charts, clean up, and verify
  ansible.builtin.import_playbook: phases/finish.yml
