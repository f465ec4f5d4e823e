name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    # .ci/servers and the conformance tests install Debian packages as root.
    container:
      image: buildpack-deps:bookworm
      # Docker's default seccomp profile blocks io_uring. The init process reaps killed brokers.
      options: --init --security-opt seccomp=unconfined
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # `make api` and `make upgrade` build the last release
          persist-credentials: false
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
          cache-dependency-path: |
            go.sum
            tools.sum
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run
      - name: Keep the logs and screenshots of a failure
        if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: |
            bin/_ci
            bin/_browser
