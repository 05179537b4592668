---
security_fixes:
  - recover - deletes the decrypted snapshot ``/var/backups/kubeadm.ha/recover.db``, which has all Secrets, after the
    restore. Each run with ``recover_apply`` also deletes such a file of earlier runs, unless ``recover_snapshot`` names it.
  - reset - deletes snapshots that an interrupted restore or rehearsal has decrypted.
  - In a clone, git and ``ansible-galaxy collection build`` ignore ``NAME.kubeconfig`` and ``key.txt``, which have private
    keys.
bugfixes:
  - recover - with an empty or null ``recover_private_key``, restores ``recover_snapshot``. Before, it could restore the
    older data of an earlier restore.
  - recover - makes the complete plan of ``site`` before it removes a member or a node. Before, it missed errors such as
    a package repository that does not answer. The diagnosis also prints the errors of this plan.
  - recover - no longer fails at its end if the inventory has the first control plane in ``cluster_dead``.
  - rehearse_restore - refuses an empty or null ``rehearse_restore_private_key`` before it contacts a host.
  - site, remove_node - use ``cluster_proxy`` for the packages of sealed joins, and of load balancers that are restored.
  - upgrade - uses ``cluster_proxy`` to ask for the newest release of each minor version.
