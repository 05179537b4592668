---
# A cluster for applications: a redundant endpoint, Calico, the hardened profile, backups in S3, storage and a gateway.
# Addresses are examples. Keep the three backup_* variables in a file of ansible-vault.
all:
  vars:
    cluster_kubernetes_version: 1.36.6
    cluster_control_plane_endpoint: 192.0.2.10:6443
    cluster_virtual_ip: 192.0.2.10
    cluster_security_profile: hardened
    cluster_network: calico # it also enforces NetworkPolicy objects
    cluster_calico_mode: vxlan # needs UDP port 4789 between all nodes
    cluster_storage: local-path # not replicated, and not in the backups
    cluster_gateway: traefik
    cluster_metallb_addresses: [192.0.2.100-192.0.2.120]
    cluster_backup:
      public_keys: ["{{ backup_public_key }}"] # from age-keygen; keep the private key outside of the cluster
      schedule: "00/6:00"
      keep: 28
      s3:
        endpoint: https://s3.example.com
        bucket: backups
        prefix: production
        access_key: "{{ backup_access_key }}"
        secret_key: "{{ backup_secret_key }}"
  children:
    load_balancers:
      hosts:
        lb1: {ansible_host: 192.0.2.8}
        lb2: {ansible_host: 192.0.2.9}
    control_plane:
      hosts:
        cp1: {ansible_host: 192.0.2.11}
        cp2: {ansible_host: 192.0.2.12}
        cp3: {ansible_host: 192.0.2.13}
    workers:
      hosts:
        w1: {ansible_host: 192.0.2.21}
        w2: {ansible_host: 192.0.2.22}
