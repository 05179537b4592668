---
minor_changes:
  - bundle - a bundle also has the images that charts and manifests name in arguments, variables, custom resources and ConfigMaps.
    If one of them is missing, the run only warns.
  - bundle - ``cluster_bundle_skip_images`` leaves out images of charts and manifests.
security_fixes:
  - site - the audit log has exec, attach, port-forward and proxy requests of the service accounts in ``kube-system``. A running
    cluster gets this policy with its next upgrade, or its next change of the control plane's settings. Until then, the plan warns.
  - helm_release - diffs and errors also hide secrets in flags and in embedded files of the values, and below ``secureJsonData``.
bugfixes:
  - helm_release - the run no longer hangs on a chart with a large folder ``crds``, or on a large chart in check or diff mode.
