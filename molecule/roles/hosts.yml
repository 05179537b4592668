---
control_plane:
  hosts:
    cp1:
    cp3:
workers:
  hosts:
    w1:
