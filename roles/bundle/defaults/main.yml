---
bundle_systems: []
bundle_architectures: []
bundle_upgrade_from: ""
bundle_sources: {}
bundle_push: false
bundle_list: "{{ inventory_dir }}/.artifacts.json"
