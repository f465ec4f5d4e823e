# Runs test_faults.py. Copy this file to .github/workflows/, and change the three values of env.
name: Fault tests

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

env:
  ODRADEK_REPOSITORY: OWNER/odradek
  ODRADEK_COMMIT: COMMIT # a full hash, so that a new default fault cannot break your build
  TESTS: examples/ci # the directory of test_faults.py and requirements.txt

jobs:
  faults:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/checkout@v6
        with:
          repository: ${{ env.ODRADEK_REPOSITORY }}
          ref: ${{ env.ODRADEK_COMMIT }}
          path: .odradek
          persist-credentials: false
      - uses: actions/setup-go@v6 # also caches the build
        with:
          go-version-file: .odradek/go.mod
          cache-dependency-path: .odradek/go.sum
      - name: Install odradek
        run: go install ./cmd/odradek
        working-directory: .odradek
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: pip install -r "$TESTS/requirements.txt"
      - run: pytest "$TESTS/test_faults.py"
      - name: Publish the JUnit reports and the timelines
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: odradek-reports
          path: odradek-reports
