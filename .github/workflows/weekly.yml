# Finds what a new Python, a new version of a dependency or a new seed breaks, before a user does.
# It also checks all scenes in a browser, of which each push sees only a sample.
# See "Continuous integration" in CONTRIBUTING.md.
name: Weekly
on:
  schedule:
    - cron: "17 4 * * 1"
  workflow_dispatch:
permissions:
  contents: read

jobs:
  newest:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.x"
          check-latest: true
      - run: make test-newest PYTHON=python

  scenes:
    runs-on: ubuntu-24.04
    container: # as in ci.yml
      image: python:3.15-bookworm
      options: --privileged --init
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26"
          cache: false
      - run: ALL_CASES=1 .ci/run test-browser
