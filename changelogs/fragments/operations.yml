---
minor_changes:
  - health - warns of an unfinished CA rotation.
  - reboot, upgrade - return their plan as data in check mode.
bugfixes:
  - certificates, reboot, rehearse_restore, reset, upgrade - fail if the inventory has none of their groups, instead of doing nothing.
security_fixes:
  - charts - differences hide values with names such as ``Authorization`` and ``erlangCookie``.
  - health, export - the support bundle and the export hide values with names such as ``dbPass``.
