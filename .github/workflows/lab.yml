---
# The suites of the lab and the soak test, each on a machine of its own. This workflow is untested: actionlint accepts
# it, but it has not run on GitHub, and the lab has built no cluster on Ubuntu.
name: lab

"on":
  schedule:
    - cron: 43 1 * * 6
  workflow_dispatch:

permissions:
  contents: read

concurrency: lab

jobs:
  lab:
    name: make ${{ matrix.target }}
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        # The suites networks and production are left out, because they need images that the repository does not have.
        target:
          - test-all SUITES=applications
          - test-all SUITES=backup
          - test-all SUITES=chaos
          - test-all SUITES=e2e+operations
          - test-all SUITES=endpoint
          - test-all SUITES='etcd kubeadm integration'
          - test-all SUITES=external
          - test-all SUITES=faults
          - test-all SUITES=kernel
          - test-all SUITES=offline
          - test-all SUITES=release
          - test-all SUITES=restore
          - test-all SUITES=scenarios
          - test-all SUITES=security
          - test-all SUITES=systems
          - test-all SUITES=upgrade
          - test-all SUITES=variants
          - test-all SUITES=virtual_ip
          - soak SEED=${{ github.run_number }} STEPS=10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Make room, because kubelets delete images on a full disk
        run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
      - name: Install the keys of Debian, from which the lab builds its hosts
        run: sudo apt-get update -qq && sudo apt-get install -qq -y debian-archive-keyring python3-venv
      - name: Install micromamba, with which the tests of backups get their S3 server
        uses: mamba-org/setup-micromamba@v2
      - name: Let root read the clone
        run: sudo git config --system --add safe.directory '*'
      # The clusters begin with the older version. Otherwise, the tests of upgrades would be skipped.
      - run: sudo env "PATH=$PATH" make ${{ matrix.target }} KUBERNETES_VERSION=1.33:1.34
