---
# Everything is in .config/molecule/config.yml.
