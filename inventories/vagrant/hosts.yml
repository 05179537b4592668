---
# The machines of `vagrant up`. Add or remove lines to change their number. See docs/vagrant.md.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_control_plane_endpoint: 192.168.56.10:6443
    vagrant_box: debian/bookworm64
    vagrant_cpus: 2
    vagrant_memory: 2048 # MB
    # Ansible logs in as `vagrant ssh` does. Vagrant creates one of the two keys.
    ansible_user: vagrant
    ansible_become: true
    ansible_ssh_common_args: >-
      -o 'IdentityFile="{{ inventory_dir }}/.vagrant/machines/{{ inventory_hostname }}/virtualbox/private_key"'
      -o 'IdentityFile="{{ inventory_dir }}/.vagrant/machines/{{ inventory_hostname }}/libvirt/private_key"'
      -o IdentitiesOnly=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR
  children:
    load_balancers:
      vars:
        vagrant_memory: 512
      hosts:
        lb1: {ansible_host: 192.168.56.10}
    control_plane:
      hosts:
        cp1: {ansible_host: 192.168.56.11}
        cp2: {ansible_host: 192.168.56.12}
        cp3: {ansible_host: 192.168.56.13}
    workers:
      hosts:
        w1: {ansible_host: 192.168.56.21}
        w2: {ansible_host: 192.168.56.22}
