---
bugfixes:
  - site.yml - a build with kube-vip and a chart could fail with ``kubernetes cluster unreachable``. Helm now uses the API server of its own host.
