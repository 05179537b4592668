---
security_fixes:
  - The diff of a chart names the objects and fields that change, and shows no values. Errors hide the values of a chart, whatever their names.
  - Health reports and errors quote the logs of static pods and the journal without secrets.
  - Runs add the kubeconfigs, snapshots and support bundles that they write to the ``.gitignore`` of their folder.
  - >-
    A reset and a removal delete all copies of etcd on the host.
    A removal first copies the newest local backup and the snapshots for a rollback to a host that stays.
  - If the inventory has a public key for snapshots, ``recover.yml`` encrypts its snapshot, and the former data that it keeps.
bugfixes:
  - A reset, a removal and a repeated join keep the data of another program in ``/var/lib/etcd``.
  - A worker with the data of another etcd in ``/var/lib/etcd`` can be part of a new cluster.
  - A reset keeps the rules of other programs' CNI networks, and the pods and interfaces of a host that is only a load balancer.
breaking_changes:
  - >-
    A reset deletes the unencrypted snapshots in ``/var/backups/kubeadm.ha``, and the folders ``/var/lib/etcd-before-*``. Move those that
    you need elsewhere. ``reset_keep_snapshots`` keeps the snapshots. The option ``keep_snapshots`` of ``kubeadm_reset`` is now false by default.
  - With a public key in the inventory, the return to the state before a repair needs ``recover_private_key``.
  - A run writes no new key into a kubeconfig that Git tracks (``TrackedKubeconfig``). Run ``git rm --cached`` for the file.
  - >-
    With ``-i FOLDER``, the default path of a new kubeconfig is ``FOLDER/.kube/kubeconfig``, because Ansible reads visible files
    there as inventory. An existing ``FOLDER/kubeconfig`` stays in use. Move it to the new path to end Ansible's warnings.
