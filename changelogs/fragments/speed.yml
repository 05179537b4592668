---
minor_changes:
  - upgrade - all hosts download the new binaries and pull the images of Kubernetes before the first restart.
  - upgrade - the new controller manager and scheduler start as soon as the old ones have ended, without the kubelet's pause.
  - verified_binaries - the option ``download_only`` keeps a verified file for a later installation.
  - modules - they need less processor time, because hosts compile each of their files once instead of twice.
bugfixes:
  - health - asks a kubelet a second time before it reports ``KubeletUnreachable``.
