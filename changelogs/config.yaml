---
title: kubeadm.ha
changelog_filename_template: ../CHANGELOG.md
output_formats:
  - md
changes_file: changelog.yaml
changes_format: combined
keep_fragments: false
notesdir: fragments
prelude_section_name: release_summary
mention_ancestor: false
new_plugins_after_name: removed_features
sections:
  - [major_changes, Major changes]
  - [minor_changes, Minor changes]
  - [breaking_changes, Notes for upgrading]
  - [deprecated_features, Deprecated features]
  - [removed_features, Removed features]
  - [security_fixes, Security fixes]
  - [bugfixes, Bug fixes]
  - [known_issues, Known issues]
use_fqcn: true
changelog_nice_yaml: true
