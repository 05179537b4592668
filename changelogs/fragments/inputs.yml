---
minor_changes:
  - Each plan prints its steps above its digest. They are the same as in ``operation_result.steps``.
  - >-
    The plan warns of variables of roles and playbooks in a group that does not read them, of repeated keys in ``values_files``
    and patches, of a list that replaces the flags of a preset, of an absent preset without its namespace, and of ``-`` as
    ``cluster_oidc.username_prefix``.
  - plan.yml, site.yml - warn of hooks that an upgrade or a reboot would refuse.
bugfixes:
  - >-
    A safeguard that would have no effect stops the run. Examples are ``cluster_approved_plan`` with ``null`` or under a similar
    name, and ``upgrade_max_nodes`` only for the group ``workers``, or hidden by an empty extra variable.
  - >-
    The plan refuses hooks with wrong keywords or missing imports, schedules that systemd refuses, and addresses for MetalLB that
    overlap. They failed late in the run. A hook of more than 8 MiB is refused before it is read.
  - The advice for an unknown key or name no longer drops the setting, and says if the right name has another unit or meaning.
  - >-
    ``operation_result.steps`` and the digest cover the timer for backups, the pod network, uncordons, repeated hooks and other
    steps that they lacked. If you have approved such a plan with an earlier release and not yet run it, approve it again.
