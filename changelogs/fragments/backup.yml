---
minor_changes:
  - site - with ``cluster_backup``, the control planes store encrypted snapshots in a folder or an S3 bucket on a schedule.
  - health - the report has the age of the last good backup, and the reason of a failed one.
  - rehearse_restore - ``rehearse_restore_snapshot`` accepts ``latest``.
  - snapshot - a snapshot also has the files that the control plane mounts or reads, and with etcd hosts the key of etcd's CA.
  - snapshot - ``snapshot_public_key`` accepts several keys.
bugfixes:
  - snapshot - hosts in the group ``cluster_dead`` are not contacted.
  - snapshot - runs for two clusters can use one folder at the same time.
  - rehearse_restore - large Secrets need less memory.
