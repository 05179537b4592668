---
# The hosts that tests/lab/lab boots with the topology single. The control plane is its own endpoint.
all:
  vars:
    ansible_user: root
    ansible_ssh_common_args: "-F {{ inventory_dir | dirname }}/ssh_config"
  children:
    control_plane:
      hosts:
        cp1:
    workers:
      hosts:
        w1:
