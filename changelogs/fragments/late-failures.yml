---
minor_changes:
  - >-
    Errors of apt and dnf have a code and a remedy, and name the file of a broken package source. For this,
    ``host_packages`` has the option ``failure``.
  - >-
    health.yml - the report warns if a host lacks the image for a restore, if the last backup has a damaged key or
    certificate, or if the controller cannot find it in the bucket.
  - Backups warn with ``BackupVersions`` if a bucket with versioning keeps the deleted snapshots.
  - container_runtime - warns with ``IgnoredLogin`` if containerd does not read the login for a registry.
bugfixes:
  - >-
    The image of etcd in Kubernetes 1.34.0 and 1.34.1 has no ``etcdutl``, so restores and rehearsals failed. They now
    take it from ``etcd:3.6.5-0``. Add this image to your own registry, or run ``bundle.yml`` again.
  - >-
    The playbooks refuse Mitogen (``UnsupportedStrategy``). With it, a run lost its lease, and tasks ran in the network
    of a probe pod. A run whose lease is not renewed for another reason warns with ``LeaseExpired``.
  - The snapshot ``latest`` from S3 no longer needs ``os.memfd_create``, which macOS and conda's Python lack.
  - Requests to S3 are repeated after the statuses 429, 500, 502, 503 and 504.
  - From ansible-core 2.19 on, the collection does not import ``ansible.utils.unsafe_proxy``.
