---
# Ansible reads this file after lab.yml. The first control plane is the endpoint.
ansible_user: root
ansible_ssh_common_args: "-F {{ lookup('ansible.builtin.env', 'MOLECULE_PROJECT_DIRECTORY') }}/.lab/ssh_config"
cluster_control_plane_endpoint: 10.210.0.21:6443
cluster_virtual_ip: ""
cluster_kubeconfig_path: "{{ molecule_ephemeral_directory }}/kubeconfig"
