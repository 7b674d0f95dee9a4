name: ci

on:
  push:
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  run:
    # A pull request from this repository has had its push.
    if: github.event_name != 'pull_request' || github.event.pull_request.head.repo.fork
    strategy:
      fail-fast: false
      matrix:
        command: [.ci/run, .ci/run integration]
    runs-on: ubuntu-latest
    timeout-minutes: 45
    container:
      # The scripts install Debian's packages as root, and some tests mount file systems.
      image: node:20.20.2-bookworm
      options: --init --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          # The upgrade begins at an old commit.
          fetch-depth: 0
      - uses: ./.github/actions/prepare
      - run: ${{ matrix.command }}
