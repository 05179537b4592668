---
minor_changes:
  - >-
    Each plan prints its steps above its digest. They are the same as in ``operation_result.steps``.
  - >-
    The plan warns if a variable of a role or playbook is set for a group that does not read it.
  - >-
    The plan warns of repeated keys in the ``values_files`` of charts and in patches. It also warns of a list that
    replaces the flags of a preset, and of a preset with ``state: absent`` that lacks its namespace.
  - >-
    The plan warns if ``cluster_oidc.username_prefix`` is ``-``. For no prefix, use an empty string.
  - >-
    plan.yml, site.yml - the plan warns of hooks that an upgrade or a reboot would refuse.
breaking_changes:
  - >-
    A variable that guards a run, but would have no effect, now stops the run. Examples are ``cluster_approved_plan``
    with the value ``null`` or with a misspelt name, and ``upgrade_max_nodes`` if it is set only for the group
    ``workers`` or hidden by an empty extra variable. Correct the variable that the error names.
  - >-
    The digest of a plan covers more steps than in release 1.1. If you have approved a plan and not yet run it, approve
    it again.
bugfixes:
  - >-
    The plan refuses hooks with wrong keywords or missing imports, schedules that systemd refuses, and addresses for
    MetalLB that overlap. These mistakes used to fail late in the run.
  - >-
    The plan refuses a hook file of more than 8 MiB before it reads the file.
  - >-
    The advice for an unknown key or variable no longer leads you to drop the setting. It also says if the right name
    has another unit or meaning.
  - >-
    ``operation_result.steps`` and the digest of a plan include the timer for backups, the pod network, uncordons,
    repeated hooks and other steps that were missing.
  - >-
    The digest of a plan changes with a variable of ``reboot.yml``, ``upgrade.yml`` or ``recover.yml`` that only some hosts
    have, such as ``reboot_timeout_seconds`` for the workers.
