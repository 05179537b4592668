---
breaking_changes:
  - >-
    If the inventory has ``snapshot_public_key`` or ``cluster_backup``, the rollback of an upgrade needs
    ``recover_private_key``. Keep the private key at hand.
  - >-
    A host keeps only three snapshots of upgrades, and ``reset.yml`` deletes all of them. Copy those that you need to
    another place.
security_fixes:
  - >-
    upgrade.yml - the snapshot for a rollback, which has all Secrets, is encrypted if the inventory has
    ``snapshot_public_key`` or ``cluster_backup``. A host keeps three such snapshots, and the plan names those that the
    run deletes.
  - >-
    reset.yml - the run deletes the snapshots of upgrades, which have all Secrets. ``reset_keep_snapshots`` keeps them.
