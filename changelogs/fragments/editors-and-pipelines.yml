---
minor_changes:
  - The JSON Schemas ``meta/inventory.schema.json`` and ``meta/variables.schema.json`` let editors complete and check an inventory.
  - The page ``docs/pipelines.md`` has workflows for GitLab and GitHub that plan, apply by digest and find drift, and an inventory from OpenTofu.
  - The example ``inventories/sites/small_production.yml`` is a hardened cluster with backups on three machines.
bugfixes:
  - The shipped ``ansible.cfg`` finds a collection that was installed with ``-p collections``.
  - The warning ``RuntimeEndOfLife`` no longer advises ``upgrade.yml`` for hosts that have not joined a cluster.
