---
# The parts of `make test-all` and the soak test, each on a machine of its own. This workflow is untested: it has not
# run on GitHub, and the lab has built no cluster on Ubuntu.
# It uploads nothing, because .lab has the keys, disks and journals of the clusters.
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
        # Tests are skipped if they need images or programs that the repository does not have.
        target:
          - test-all PART=1/12
          - test-all PART=2/12
          - test-all PART=3/12
          - test-all PART=4/12
          - test-all PART=5/12
          - test-all PART=6/12
          - test-all PART=7/12
          - test-all PART=8/12
          - test-all PART=9/12
          - test-all PART=10/12
          - test-all PART=11/12
          - test-all PART=12/12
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
      - run: sudo env "PATH=$PATH" make ${{ matrix.target }}
