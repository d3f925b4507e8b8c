# Tests each push, then publishes the site from main, or drafts a release from a tag.
# See "Continuous integration" in CONTRIBUTING.md.
name: CI
on:
  push:
  pull_request:
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.ref != 'refs/heads/main' }}
defaults:
  run:
    shell: bash

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-24.04, python: "3.14" }
          - { os: ubuntu-24.04, python: "3.15" }
          - { os: macos-15, python: "3.15" }
          - { os: windows-2025, python: "3.15" }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: ${{ matrix.python }}
          cache: pip
          cache-dependency-path: constraints.txt
      - uses: actions/setup-node@v7
        with:
          node-version: "26"
      - if: runner.os == 'Windows'
        run: choco install make --no-progress
      - run: make check PYTHON=python
      - run: make test test-long PYTHON=python
      - if: matrix.python == '3.14'
        run: make test-lowest PYTHON=python
      - if: runner.os == 'macOS'
        run: .venv/bin/python -m pytest tests/live -m 'real_time and not slow'

  part:
    strategy:
      fail-fast: false
      matrix:
        target: [test, test-slow, test-browser, test-go, test-site]
    name: .ci/run ${{ matrix.target }}
    runs-on: ubuntu-24.04
    container:
      # The nodes Etcd and Hashicorp are built from the packages of Debian 12.
      image: python:3.15-bookworm
      # bubblewrap creates namespaces, and some tests wait until orphaned processes are gone.
      options: --privileged --init
    timeout-minutes: 45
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
      - run: .ci/run ${{ matrix.target }}
      - if: matrix.target == 'test-site'
        uses: actions/upload-pages-artifact@v5
        with:
          path: build/site

  publish:
    if: github.ref == 'refs/heads/main'
    needs: [test, part]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5

  release:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: [test, part]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - run: make dist
      - name: Check that the tag names this version
        run: |
          test -f "dist/raft_lab-${GITHUB_REF_NAME#v}.tar.gz" ||
            { echo "The tag is $GITHUB_REF_NAME, but make dist built:" dist/*; exit 1; }
      - run: gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --notes-file CHANGELOG.md
        env:
          GH_TOKEN: ${{ github.token }}
