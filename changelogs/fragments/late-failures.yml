---
minor_changes:
  - >-
    Errors of apt and dnf have a code and a remedy, and name the file of a broken package source. The module
    ``host_packages`` has the option ``failure`` for such errors.
  - >-
    health.yml - the report warns if a host lacks the image that a restore needs. It also warns if the last backup has a
    damaged key or certificate, or if the controller cannot find that backup in the bucket.
  - >-
    snapshot.yml - the run warns if the host of an etcd member lacks the space or the image that a restore needs.
  - >-
    Backups warn with ``BackupVersions`` if a bucket with versioning keeps the deleted snapshots.
  - >-
    container_runtime - the role warns with ``IgnoredLogin`` if containerd does not read the login for a registry.
  - >-
    A run that cannot renew its lease warns with ``LeaseExpired``, because another run would not wait for it.
breaking_changes:
  - >-
    With Kubernetes 1.34.0 and 1.34.1, restores and rehearsals need the image ``etcd:3.6.5-0``. Add this image to your
    own registry, or run ``bundle.yml`` again.
  - >-
    The playbooks refuse Mitogen (``UnsupportedStrategy``). With Mitogen, a run lost its lease, and tasks ran in the
    network of a probe pod. Set ``ANSIBLE_STRATEGY=linear``.
bugfixes:
  - >-
    Restores and rehearsals no longer fail with Kubernetes 1.34.0 and 1.34.1, whose image of etcd has no ``etcdutl``.
  - >-
    Fetching the snapshot ``latest`` from S3 no longer needs ``os.memfd_create``, which macOS and conda's Python lack.
  - >-
    Requests to S3 are repeated after the HTTP statuses 429, 500, 502, 503 and 504.
  - >-
    From ansible-core 2.19 on, the collection does not import ``ansible.utils.unsafe_proxy``, which Ansible plans to
    remove.
