---
major_changes:
  - recover - a restore builds the control plane again, with the data of the snapshot and the version, settings, endpoint
    and hosts of the inventory. It needs no remaining control plane. Its plan names the flags that the inventory lacks,
    which the restore drops.
minor_changes:
  - upgrade - prints the command for a rollback. The name of its snapshot has the former version.
bugfixes:
  - playbooks - a step for one control plane after the other does not go on with the next one if a host becomes unreachable.
  - recover - hosts that return after a restore do not replace the restored data.
  - recover - the mixed versions of an unfinished upgrade do not block a repair.
  - etcd_restore - the folder of an interrupted earlier restore does not make the next one report success without restoring.
  - cluster_snapshot_info - reads a snapshot that was taken right after a restore.
  - certificates - in stage 2 of a CA rotation, a worker waits for its new certificate instead of keeping the former one.
  - recover - between the stages of a CA rotation, a control plane that has lost etcd's data gets a controller manager that can sign.
