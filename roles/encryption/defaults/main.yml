---
# BEGIN constants: make generate writes this
encryption_action: show
# END constants
