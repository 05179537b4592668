---
# BEGIN constants: make generate writes this
bundle_systems: []
bundle_architectures: []
bundle_upgrade_from: ''
bundle_sources: {}
bundle_push: false
# END constants

bundle_list: "{{ inventory_dir }}/.artifacts.json"
