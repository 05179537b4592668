---
# The tests that need no hosts, with each supported version of ansible-core.
name: check

"on":
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: 17 4 * * 1 # new releases of the tools can break a commit that has passed

permissions:
  contents: read

jobs:
  check:
    name: ${{ matrix.target }} with ansible-core ${{ matrix.versions.ansible }}
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        target: [check, sanity]
        versions:
          - {ansible: "2.18", python: "3.11"}
          - {ansible: "2.19", python: "3.11"}
          - {ansible: "2.20", python: "3.12"}
          - {ansible: "2.21", python: "3.13"}
          - {ansible: "2.22", python: "3.13"}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: ${{ matrix.versions.python }}
      - name: Install age, with which tests open snapshots
        run: sudo apt-get update -qq && sudo apt-get install -qq -y age
      - run: make ${{ matrix.target }} PYTHON=python3 ANSIBLE_CORE=${{ matrix.versions.ansible }}
