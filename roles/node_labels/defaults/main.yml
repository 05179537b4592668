---
# BEGIN constants: make generate writes this
node_labels_timeout_seconds: 60
# END constants
