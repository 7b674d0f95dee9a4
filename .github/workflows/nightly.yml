# Runs each part of `.ci/nightly` as a job, whose first line of output says how to repeat it. A release needs this workflow and `ci.yml`.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  part:
    strategy:
      fail-fast: false
      matrix:
        part:
          - apps
          - arm64
          - browser
          - cache-1
          - cache-2
          - cache-3
          - cache-4
          - cache-5
          - checkout
          - clients-1
          - clients-2
          - clients-3
          - clients-4
          - commands-1
          - commands-2
          - commands-3
          - container
          - faults
          - fuzz-1
          - fuzz-2
          - installs
          - job-servers
          - planted-bugs-1
          - planted-bugs-2
          - planted-bugs-3
          - public-bugs
          - services-1
          - services-2
          - services-3
          - services-4
          - services-5
          - services-6
          - simulator-1
          - simulator-2
          - simulator-3
          - slurm
          - studies-1
          - studies-2
          - sweep-1
          - sweep-2
          - sweep-3
          - sweep-4
          - upgrade
          - versions
          - wine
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
      - run: .ci/nightly ${{ matrix.part }}
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: failing-plans-${{ matrix.part }}
          path: |
            reports
            !reports/examples
          if-no-files-found: ignore

  # These two jobs go through the tutorial on macOS and Windows, with the package as it is published.
  pack:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
      # Installing builds as well.
      - run: npm ci
      - run: npm pack --ignore-scripts && mv cache-sim-*.tgz cache-sim.tgz
      - uses: actions/upload-artifact@v6
        with:
          name: package
          path: cache-sim.tgz

  tutorial:
    needs: pack
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
        node: [22, 24]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: ${{ matrix.node }}
          package-manager-cache: false
      - uses: actions/download-artifact@v6
        with:
          name: package
      - run: node .ci/platforms/tutorial.js cache-sim.tgz "${{ runner.temp }}/my shop"
