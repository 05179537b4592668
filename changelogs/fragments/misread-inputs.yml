---
breaking_changes:
  - >-
    Manifests in files are read as kubectl reads them, so ``y``, ``n``, ``1e3`` and ``089`` without quotes are no longer text.
    Put such text in quotes.
  - >-
    The plan refuses a local manifest that gives one key two values, and a ``*.j2`` file whose template no run would resolve.
    The limits of a manifest apply to all files of its folder together. Correct the file, or divide the folder among entries.
  - Each playbook refuses a word without ``=`` after ``-e``, which Ansible drops. Pass a value with spaces as JSON.
  - Each playbook refuses a variable that this release has removed, and names its successor.
bugfixes:
  - Each variable of kubespray that the manual translates causes a warning with its counterpart, also if that one is set.
  - The variable ``cluster_id`` of inventory plugins causes no warning.
  - The plan accepts ``early`` and ``cluster_backup.local_disk`` as strings, and a schedule with several spaces.
  - Manifests can have several JSON objects in a row, a ``List`` without items, and lists such as ``ConfigMapList``.
  - The plan refuses an invalid taint of a joining node, an unknown cloud provider, a flag with capitals, and memory such as ``300m`` for CoreDNS.
  - The plan warns of a tag such as ``1.10`` in ``values_files``, and of memory such as ``500m`` in reservations, requests and limits.
  - A lookup of a file that is not in UTF-8 gives an error with the name of the variable.
  - A zone of ``cluster_coredns`` that differs only by a line break is applied.
  - A folder of manifests with a link to itself is read once.
