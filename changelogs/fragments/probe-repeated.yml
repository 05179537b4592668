---
minor_changes:
  - >-
    health.yml - the report has the warning ``ProbeRepeated`` for each host on which a probe or a read has succeeded
    only after a failure.
  - >-
    pod_probe - the return value ``repeated`` has the requests that have succeeded only after a failure.
breaking_changes:
  - >-
    The health report has more checks, such as ``ProbeRepeated``, so a cluster that passed can get new warnings. Check
    scheduled jobs that have ``health_fail_on: warn``. To accept a warning, add its code to ``health_waivers``.
