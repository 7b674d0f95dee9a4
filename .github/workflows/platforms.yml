# Goes through the tutorial on macOS and Windows, with the package as it is published.
name: platforms

on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:

permissions:
  contents: read

jobs:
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
