---
breaking_changes:
  - >-
    ``health.yml`` fails with ``EtcdDataDiffers`` if members of etcd have different data, and with ``EtcdLinkBroken`` if two
    of them do not reach each other. Different data also stops ``site.yml``, upgrades, restarts and changes of members.
    Run ``recover.yml``, or open etcd's peer port between all members.
bugfixes:
  - >-
    The first member of etcd began a new cluster after a loss of its data, and could then follow the others with different
    data. A new cluster now restarts its first members once with ``--initial-cluster-state=existing``. In a running cluster,
    the next ``site.yml`` protects them without a restart.
  - >-
    Snapshots and backups could store the data of a member that differed from the others. They now come from the majority.
    ``recover.yml`` replaces such a member, and keeps its data.
  - >-
    A restart or a reboot could cost etcd's quorum if the other members reached the leader, but not each other.
  - >-
    ``recover.yml`` no longer warns with ``NotInInventory`` of a host of the inventory that does not answer.
