---
minor_changes:
  - Each failed task is in ``operation_result.errors`` with a code, its subject, its cause and what to do. This includes Ansible's own modules,
    hooks and unreachable hosts. A run that fails after its plan has the status ``failed`` instead of ``started``.
    The artifacts of AWX get only the errors of the plan.
  - Modules that fail also return their errors as data, in ``problems``.
bugfixes:
  - upgrade.yml and reboot.yml with ``--check`` wait 20 seconds for an unhealthy cluster, instead of three minutes.
  - A load balancer that finds no API server after its reboot ends the run with ``EndpointUnreachable`` and advice.
