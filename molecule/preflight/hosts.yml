---
workers:
  hosts:
    w9:
