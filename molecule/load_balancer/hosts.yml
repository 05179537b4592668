---
control_plane:
  hosts:
    cp1:
# Not the group load_balancers, because site.yml would configure its hosts.
spare:
  hosts:
    lb1:
    lb2:
