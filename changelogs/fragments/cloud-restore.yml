---
bugfixes:
  - recover.yml - with an external cloud provider, a rebuilt node could lack its addresses for minutes after a restore.
