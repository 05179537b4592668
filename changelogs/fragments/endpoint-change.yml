---
major_changes:
  - site.yml changes the control plane endpoint of a running cluster, with the confirmation ``cluster_endpoint_confirm``.
bugfixes:
  - site.yml refuses another endpoint that the certificates lack, or for which the load balancers would drop the present one.
  - site.yml refuses to join a control plane to a cluster without ``controlPlaneEndpoint`` before it changes anything.
