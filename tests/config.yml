---
# For ansible-test: the Python versions that can run modules on a node.
modules:
  python_requires: ">=3.9"
