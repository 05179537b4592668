---
major_changes:
  - >-
    From Kubernetes 1.25 on, the kubelet of a new node reserves memory and process IDs for the system, and stops its pods
    in order at a shutdown. ``upgrade.yml`` brings both to running nodes, and names those that lack the room.
breaking_changes:
  - >-
    ``site.yml`` applies new and changed ``kubeletExtraArgs`` and ``cluster_patches`` to running nodes, and restarts what they
    change. Earlier releases ignored them until a host joined again. If you have changed them since your nodes joined, read
    the output of ``plan.yml`` before the next run. It refuses a flag that a running kubelet cannot change, such as ``root-dir``.
  - >-
    After the next upgrade, nodes have less allocatable memory, and a shutdown ends their pods, so that a pod without a
    controller does not start again. To keep the former behavior, set ``systemReserved`` to ``{memory: "0", pid: "0"}`` and
    ``shutdownGracePeriod`` to ``0s`` in ``cluster_kubelet_configuration``.
bugfixes:
  - "preflight - swap stays on a host whose kubelet allows it, for example with ``failSwapOn: false``."
  - The plan names a changed ``cluster_image_repository``, and fields of the kubelet that a running cluster does not get.
