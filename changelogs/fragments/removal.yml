---
security_fixes:
  - The diff of a chart names the objects and fields that change, and shows no values. Errors hide the values of a chart, whatever their names.
  - Health reports and errors quote the logs of static pods and the journal without secrets.
  - Runs add the kubeconfigs, snapshots and support bundles that they write to the ``.gitignore`` of their folder.
breaking_changes:
  - A run writes no new key into a kubeconfig that Git tracks (``TrackedKubeconfig``). Run ``git rm --cached`` for the file.
  - >-
    With ``-i FOLDER``, the default path of a new kubeconfig is ``FOLDER/.kube/kubeconfig``, because Ansible reads visible files
    there as inventory. An existing ``FOLDER/kubeconfig`` stays in use. Move it to the new path to end Ansible's warnings.
