---
minor_changes:
  - open_snapshot, recover, rehearse_restore - read snapshots of format 1 from release 0.1, with their X25519 or RSA key.
  - open_snapshot, rehearse_restore - accept the passphrase of a private key in PEM.
  - snapshot - ``snapshot_keep`` and the lookup ``snapshots`` also count snapshots of format 1.
  - snapshot - ``snapshot_public_key`` can be the path of a file.
  - etcd_snapshot - returns ``sha256``, ``keys``, ``cluster_id`` and ``kube_system_uid`` again.
deprecated_features:
  - The roles, variables, modules, options, return values and the callback of release 0.1 work again, with a warning. No
    removal is planned. ``docs/compatibility.md`` lists their current names.
  - snapshot - public keys in PEM work again, with a warning. Use a key from ``age-keygen``.
