---
minor_changes:
  - site.yml - ``cluster_certificate_renewal`` installs a timer with which the control planes renew their certificates.
