---
breaking_changes:
  - >-
    ``upgrade_result``, ``reboot_result``, ``recover_result``, ``remove_node_result`` and ``etcd_maintenance_result`` have only the keys
    that the manual names. Read the plan and its warnings from ``operation_result`` instead.
bugfixes:
  - The health report refers to ``docs/messages.md``, which the installed collection has, instead of ``docs/messages.html``.
minor_changes:
  - >-
    The callback ``compact`` ends each run with its warnings, its summary or digest, and its errors. It prints no empty banners, and
    prints the times of the phases only with ``KUBEADM_HA_PHASE_TIMES=true``.
  - >-
    ``cluster_result_file=PATH.json`` writes ``operation_result`` to a file, and the plan as Markdown beside it. The result has a JSON Schema,
    ``warnings``, and an ``outcome``, which is ``unchanged``, ``pending``, ``changed``, ``refused`` or ``failed``.
  - With ``cluster_fail_on_drift=true``, ``plan.yml`` and runs with ``--check`` fail with ``[ChangesPending]`` if their plan has changes.
