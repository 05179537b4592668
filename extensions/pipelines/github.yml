---
# Copy this file to .github/workflows/clusters.yml, and name your clusters in all three lists.
# docs/pipelines.md explains the environments.
name: clusters

"on":
  pull_request: # never pull_request_target, which gives secrets to forks
  schedule:
    - cron: 17 4 * * *
  workflow_dispatch:
    inputs:
      cluster:
        type: choice
        options: [staging, production]
      playbook:
        type: choice
        options: [site, upgrade]
      digest:
        description: The digest of the plan in the pull request
        required: true

permissions:
  contents: read

jobs:
  plan:
    if: github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name == github.repository
    strategy:
      fail-fast: false
      matrix:
        cluster: [staging, production]
    runs-on: self-hosted # a runner that reaches the hosts
    environment: ${{ matrix.cluster }}-plan # the branch gets the key of the hosts, so its reviewers read it first
    env:
      CLUSTER: ${{ matrix.cluster }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - run: pip install --requirement requirements.txt
      - run: ./cluster-job plan "$CLUSTER"
        env:
          SSH_KEY: ${{ secrets.SSH_KEY }}
          VAULT_PASSWORD: ${{ secrets.VAULT_PASSWORD }}
      - run: cat "results/$CLUSTER.md" >>"$GITHUB_STEP_SUMMARY"
        if: ${{ !cancelled() && hashFiles('results/*.md') != '' }}

  apply:
    if: github.event_name == 'workflow_dispatch' && github.ref == 'refs/heads/main'
    runs-on: self-hosted
    environment: ${{ inputs.cluster }}
    env:
      CLUSTER: ${{ inputs.cluster }}
      PLAYBOOK: ${{ inputs.playbook }}
      DIGEST: ${{ inputs.digest }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - run: pip install --requirement requirements.txt
      - run: ./cluster-job apply "$CLUSTER" "$PLAYBOOK" "$DIGEST"
        env:
          SSH_KEY: ${{ secrets.SSH_KEY }}
          VAULT_PASSWORD: ${{ secrets.VAULT_PASSWORD }}
      - run: cat "results/$CLUSTER.md" >>"$GITHUB_STEP_SUMMARY"
        if: ${{ !cancelled() && hashFiles('results/*.md') != '' }}

  drift:
    if: github.event_name == 'schedule'
    strategy:
      fail-fast: false
      matrix:
        cluster: [staging, production]
    runs-on: self-hosted
    environment: ${{ matrix.cluster }}
    env:
      CLUSTER: ${{ matrix.cluster }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.13"
      - run: pip install --requirement requirements.txt
      - run: ./cluster-job drift "$CLUSTER"
        env:
          SSH_KEY: ${{ secrets.SSH_KEY }}
          VAULT_PASSWORD: ${{ secrets.VAULT_PASSWORD }}
      - run: cat "results/$CLUSTER.md" >>"$GITHUB_STEP_SUMMARY"
        if: ${{ !cancelled() && hashFiles('results/*.md') != '' }}
