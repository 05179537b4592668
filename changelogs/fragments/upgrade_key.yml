---
breaking_changes:
  - upgrade.yml - a ``snapshot_public_key`` that cannot be used stops the run before any change, because the snapshot could stay
    unencrypted. Correct the key.
