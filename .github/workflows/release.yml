name: release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 300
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
      - run: .ci/release
