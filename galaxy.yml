---
namespace: kubeadm
name: ha
version: 2.0.0
readme: README.md
authors:
  - The kubeadm.ha developers
description: Builds, changes, repairs and explains highly available Kubernetes clusters made with kubeadm
license:
  - GPL-3.0-or-later
tags:
  - infrastructure
  - linux
  - kubernetes
  - kubeadm
  - etcd
  - ha
dependencies: {}
repository: https://example.com/kubeadm.ha
issues: https://example.com/kubeadm.ha/issues
# The release has only what users need.
build_ignore:
  - .ansible
  - ".[!a]*" # Galaxy's checks read .ansible-lint
  - "*.kubeconfig"
  - "*.spdx"
  - "*.tar.gz"
  - "*/.*"
  - "*/key.txt"
  - "*/kubeconfig"
  - CONTRIBUTING.md
  - Makefile
  - changelogs/config.yaml
  - changelogs/fragments
  - context
  - docs/docsite
  - inventories/*/kubeconfig*
  - inventories/lab*
  - key.txt
  - kubeconfig*
  - molecule
  - mypy.ini
  - pytest.ini
  - ruff.toml
  - site.yml
  - tests
