---
bugfixes:
  - A containerd from upstream's archive keeps the arguments of the host's unit, such as ``--root``.
