---
minor_changes:
  - health - with ``health_bundle=true``, collects logs and configurations for a support case into one archive, and removes secrets from them.
