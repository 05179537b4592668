---
breaking_changes:
  - >-
    Ansible's discovery prefers ``/usr/bin/python3`` for the collection's modules, because ``python3-cryptography`` serves only that
    Python. To use another one, set ``ansible_python_interpreter``.
minor_changes:
  - >-
    health - a host or a program that is down, etcd without a quorum, and a silent API each give one error, with its effects below it.
    Checks that could not run are counted. ``health.json`` still has each of them with the status ``unknown``.
  - upgrade - warns before Kubernetes 1.37 if nodes enforce SELinux, because a volume can then have only one label.
bugfixes:
  - site - a raised version of Kubernetes gives one error, and no longer two more for each node.
  - site - the plan refuses containerd's mirrors in the old format beside ``cluster_registry_mirrors``, also those in a host's file.
  - site - the plan refuses etcd's flag ``listen-client-http-urls``, with which no module can reach etcd.
  - container_runtime - mirrors in the old format work with containerd 2.2.0 and 2.2.1.
  - verified_binaries, held_packages - downloads on the Red Hat family no longer fail with ``NOT_ENOUGH_DATA`` from some versions of OpenSSL.
  - held_packages - names the right cause if the apt of Debian 13 refuses an outdated signature.
  - Requests to the API are repeated after the status 429, which an API server gives while it starts.
  - With ansible-core 2.22, the plan finds an unknown role in a hook.
