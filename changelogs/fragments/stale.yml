---
bugfixes:
  - A restore rebuilds the bridge of a node that got another range for pods after the snapshot. Such a node started no pod.
  - During a CA rotation, the health report no longer calls the rotation's own signing file a change by hand.
