---
minor_changes:
  - >-
    health.yml - the report has the warning ``ProbeRepeated`` for each host on which a probe or a read has succeeded only
    after a failure. If ``health_fail_on`` is ``warn``, it fails the run, unless ``health_waivers`` has the code.
  - pod_probe - the return value ``repeated`` has the requests that have succeeded only after a failure.
