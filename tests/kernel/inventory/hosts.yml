---
# The lab's virtual machine, which has a kernel of its own.
all:
  vars:
    ansible_user: root
    ansible_ssh_common_args: "-F {{ inventory_dir | dirname | dirname | dirname }}/.lab/vm/ssh_config"
    cluster_control_plane_endpoint: 10.0.2.15:6443
    cluster_hosts_entries: true
    cluster_network_policy: false # it has no image of kube-router
    container_runtime_packages: [] # it reaches no mirror, so the plan should ask none
  children:
    control_plane:
      hosts:
        vm1:
