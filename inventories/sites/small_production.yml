---
# Three machines that do everything, with the hardened profile and backups on shared storage. Addresses are examples.
# Put further machines into a group workers.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_control_plane_endpoint: 192.0.2.10:8443 # not 6443, which the API servers use on the same hosts
    cluster_virtual_ip: 192.0.2.10
    cluster_control_plane_schedulable: true
    cluster_security_profile: hardened
    cluster_backup:
      public_keys: ["{{ backup_public_key }}"] # from age-keygen; keep the private key outside of the cluster
      folder: /mnt/backups/kubernetes # mount shared storage there on all three, such as NFS
  children:
    control_plane:
      hosts:
        cp1: {ansible_host: 192.0.2.11}
        cp2: {ansible_host: 192.0.2.12}
        cp3: {ansible_host: 192.0.2.13}
    load_balancers:
      hosts:
        cp1:
        cp2:
