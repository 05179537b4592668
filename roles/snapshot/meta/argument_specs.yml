---
# make generate writes this file from plugins/plugin_utils/_input/declared/roles/snapshot.py.
argument_specs:
  main:
    short_description: Take an encrypted snapshot of the cluster, and store it on the controller
    description:
      - Runs on one control plane. The snapshot is removed from there as soon as it is on the controller.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      snapshot_public_key:
        description: The public key C(age1…) of the recipient, as C(age-keygen) prints it, or its path. It is required.
          Several keys are a list, or have a line each. Each of their private keys opens the snapshot.
        type: raw
        default: ''
      snapshot_directory:
        description:
          - Where to store the snapshots on the controller.
          - Defaults to C(.snapshots) in the inventory's folder.
        type: path
      snapshot_etcd_hosts:
        description: The hosts that run only etcd. The one with the key of etcd's CA encrypts it for the snapshot.
        type: list
        elements: str
        default: []
        version_added: 1.1.0
      snapshot_keep:
        description: How many snapshots of this cluster to keep on the controller. V(0) keeps all. Older ones are
          removed after the new one is stored and verified.
        type: int
        default: 0
        version_added: 1.0.0
      snapshot_package_manager:
        description: The name of the Ansible module that installs packages on this host.
        type: str
        default: auto
      snapshot_timeout_seconds:
        description: How long to wait for each answer of etcd.
        type: int
        default: 30
  look:
    short_description: Find a control plane that can take a snapshot
    description:
      - Run it on all control planes. It adds one of them to the group C(snapshot_source). The others may be down.
    version_added: 0.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      snapshot_public_key:
        description: The public key C(age1…) of the recipient, as C(age-keygen) prints it, or its path. It is required.
          Several keys are a list, or have a line each. Each of their private keys opens the snapshot.
        type: raw
        default: ''
      snapshot_keep:
        description: How many snapshots of this cluster to keep on the controller. V(0) keeps all. Older ones are
          removed after the new one is stored and verified.
        type: int
        default: 0
        version_added: 1.0.0
      snapshot_timeout_seconds:
        description: How long to wait for each answer of etcd.
        type: int
        default: 30
  timer:
    short_description: Have the control planes take snapshots on a schedule
    description:
      - Run it on all control planes. It applies C(cluster_backup), and gives them local backups without it.
    version_added: 1.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      snapshot_etcd_hosts:
        description: The hosts that run only etcd. The one with the key of etcd's CA encrypts it for the snapshot.
        type: list
        elements: str
        default: []
        version_added: 1.1.0
      snapshot_package_manager:
        description: The name of the Ansible module that installs packages on this host.
        type: str
        default: auto
  latest:
    short_description: Bring the newest snapshot to the controller
    description:
      - Reads the bucket or folder of C(cluster_backup), or without it O(snapshot_directory). No host has to answer.
      - A local backup of a control plane is used if it is newer.
    version_added: 1.1.0
    author:
      - The kubeadm.ha developers (@kubeadm-ha)
    options:
      snapshot_directory:
        description:
          - Where to store the snapshots on the controller.
          - Defaults to C(.snapshots) in the inventory's folder.
        type: path
