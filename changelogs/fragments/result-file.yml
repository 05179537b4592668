---
minor_changes:
  - >-
    ``cluster_result_file=PATH.json`` writes ``operation_result`` to a file, and the plan as Markdown beside it. The result has a JSON Schema,
    ``warnings``, and an ``outcome``, which is ``unchanged``, ``pending``, ``changed``, ``refused`` or ``failed``.
  - With ``cluster_fail_on_drift=true``, ``plan.yml`` and runs with ``--check`` fail with ``[ChangesPending]`` if their plan has changes.
