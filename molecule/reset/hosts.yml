---
control_plane:
  hosts:
    cp1:
workers:
  hosts:
    w1:
