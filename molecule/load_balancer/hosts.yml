---
load_balancers:
  hosts:
    lb1:
    lb2:
