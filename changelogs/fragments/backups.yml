---
major_changes:
  - >-
    Without ``cluster_backup``, each control plane keeps five encrypted local backups. ``recover_snapshot=latest`` restores
    them without a key. A running cluster gets the timer from ``site.yml``. ``health.yml`` warns with ``BackupLocal`` until a
    copy leaves the cluster.
breaking_changes:
  - >-
    A missing or empty ``cluster_backup`` no longer ends the backups. To have none, set ``cluster_backup: none``.
  - >-
    ``cluster_backup.folder`` has to be on mounted storage, and not in ``/tmp`` or ``/var/tmp``. If your folder is on the disk of
    the system on purpose, add ``local_disk: true`` to ``cluster_backup`` before you run ``site.yml``.
  - >-
    cluster_snapshot, etcd_snapshot - a ``dest`` that exists is refused. Give each snapshot its own name, or set ``force: true``.
bugfixes:
  - >-
    ``health.yml`` reads the last backup again, and fails with ``BackupUnreadable`` if it is gone or damaged. The timer
    replaces a backup that is gone.
  - A backup no longer replaces one of the same second.
  - The export names ``cluster_backup`` if the cluster stores backups in a bucket or a folder.
