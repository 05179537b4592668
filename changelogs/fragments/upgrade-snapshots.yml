---
security_fixes:
  - >-
    upgrade.yml - the snapshot for a rollback is encrypted if the inventory has ``snapshot_public_key`` or ``cluster_backup``.
    The rollback then needs ``recover_private_key``. A host keeps three snapshots of upgrades, and the plan names those that it deletes.
  - reset.yml - deletes the snapshots of upgrades, which have all Secrets. ``reset_keep_snapshots`` keeps them.
