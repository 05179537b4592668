---
minor_changes:
  - site - ``cluster_security_profile=hardened`` turns on encryption at rest, an audit log, Pod Security, limited anonymous access,
    verified kubelet certificates, and the settings of the CIS benchmark. Each part has its own variable.
  - site - ``cluster_oidc`` lets users log in with OpenID Connect.
  - site - ``cluster_control_plane_files`` puts files on all control planes, and mounts them.
  - encryption - shows the state of encryption at rest, rotates its key, or turns it off.
  - site - etcd's data folder gets the mode 0700.
  - rehearse_restore - reads all Secrets of the snapshot, with the keys in it.
bugfixes:
  - site, recover - a joining control plane gets the files that are mounted by hand on the others.
