name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *" # make ci
    - cron: "17 5 * * 0" # make release-check
  workflow_dispatch:
    inputs:
      tier:
        description: The make target
        type: choice
        options: [ci, release-check]

permissions:
  contents: read

env:
  TIER: ${{ inputs.tier || (github.event.schedule == '17 5 * * 0' && 'release-check') || 'ci' }}

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  # A push or a pull request runs the gate. The other runs have a job for each target of TIER.
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      targets: ${{ steps.nightly.outputs.targets || '["gate"]' }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache: false
      - id: nightly
        if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        shell: bash
        run: |
          targets=$(make "$TIER" LIST=1 JSON=1 | jq -c 'map(.name) - ["race-build"]')
          echo "targets=$targets" >> "$GITHUB_OUTPUT"

  ci:
    needs: plan
    name: ${{ matrix.target }}
    strategy:
      fail-fast: false
      matrix:
        target: ${{ fromJSON(needs.plan.outputs.targets) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 150 # more than the limit of a target in dev/ci, whose log shows what hangs
    # .ci/servers and the conformance tests install Debian packages as root.
    container:
      image: buildpack-deps:bookworm
      # Docker's default seccomp profile blocks io_uring. The init process reaps killed brokers.
      options: --init --security-opt seccomp=unconfined
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # `make api` and `make upgrade` build the last release
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v6
        with:
          go-version-file: go.mod
          cache-dependency-path: |
            go.sum
            dev/tools.sum
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - if: matrix.target == 'gate'
        run: .ci/run
      - if: env.TIER == 'release-check'
        uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - if: env.TIER == 'release-check'
        run: apt-get -q update && apt-get -q install -y --no-install-recommends maven
      - if: matrix.target != 'gate'
        run: .ci/servers && make "$TIER" ONLY="$TARGET"
        env:
          TARGET: ${{ matrix.target }}
      - name: Keep the logs and screenshots of a failure
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.target }}
          path: |
            bin/_ci
            bin/_browser
            bin/_healing/**/broker.log
