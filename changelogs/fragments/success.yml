---
breaking_changes:
  - >-
    A playbook ends with the exit code 0 only if it has done what was asked, or has found nothing wrong. ``recover.yml`` fails
    if its diagnosis finds a problem, or if its repair leaves one. ``certificates.yml``, ``encryption.yml`` and ``export.yml`` fail
    if a host does not answer, and ``certificates.yml`` also if an expired certificate is left. If a script runs the diagnosis and
    then the repair, let it go on after a failed diagnosis. ``operation_result.status`` has the new value ``incomplete``.
  - >-
    ``recover.yml`` refuses ``recover_apply`` with ``recover_snapshot`` or ``recover_confirm`` if it would restore nothing. To only
    repair a cluster, remove these two variables. You can still repeat the command of the last restore.
bugfixes:
  - A restore with a wrong confirmation no longer succeeds without restoring, and no longer applies waiting changes of the inventory.
  - >-
    ``rehearse_restore.yml`` and ``open_snapshot.yml`` no longer succeed if ``--limit`` or a misspelt name leaves them no host.
