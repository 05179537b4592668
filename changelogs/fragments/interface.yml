---
breaking_changes:
  - >-
    New snapshots need a public key from ``age-keygen``. Private keys in PEM still open earlier snapshots of both formats.
  - >-
    Only roles and modules that work alone are public. The steps of the playbooks are below ``kubeadm.ha.internal``, and can change
    in any release. So can all lookups, and the filters ``cri_socket`` and ``runtime_packages``. ``docs/migration.md`` lists each
    removed name with its replacement.
removed_features:
  - >-
    The roles ``cluster_plan``, ``health``, ``reboot``, ``recover``, ``reset_plan`` and ``upgrade``, and the modules that planned for
    them. Import the playbooks instead, whose variables keep their names.
  - >-
    The old names of release 0.1. These are the roles ``recovery`` and ``snapshot_open`` with their variables, the modules
    ``cluster_snapshot_info``, ``cluster_snapshot_open``, ``kubeadm_config`` and ``snapshot_key``, the callback ``phases``, and old options,
    return values and results of playbooks.
  - The command ``make build``. Use ``make release``.
