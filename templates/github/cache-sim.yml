# Tests this project under faults on every change, and fails on new findings. Written by `cache-sim init ci github`.
name: cache-sim

on:
  pull_request:
  # The default branch also records its findings, for later changes and for code scanning.
  push:
    branches: __BRANCHES__

permissions:
  contents: read

# A push never cancels the job of an earlier one, whose new findings would then count as known.
concurrency:
  group: cache-sim-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: true

env:
  # How long the job of a Node.js service takes, with its installation.
  JOB_SECONDS: 300
  # How long any other target is tested with new seeds, and at most compared with the base commit.
  HUNT_TIME: 4m

jobs:
  test:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      actions: read
      contents: read
      security-events: write
    strategy:
      fail-fast: false
      matrix:
        # Each target gets a machine.
        include:
          __TARGETS__
    env:
      REPORTS: __ROOT__reports/${{ matrix.name }}
    steps:
      - name: Start the clock
        run: echo "STARTED=$(date +%s)" >> "$GITHUB_ENV"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 2
      # A pull request is checked out as a merge into its base. A push is compared with the branch before it.
      - name: Find the base commit
        env:
          BEFORE: ${{ github.event.before }}
        run: |
          if [ "$GITHUB_EVENT_NAME" = pull_request ]; then
            echo "BASE_COMMIT=$(git rev-parse HEAD^1)" >> "$GITHUB_ENV"
          elif [ -n "$BEFORE" ] && git fetch --depth 1 origin "$BEFORE"; then
            echo "BASE_COMMIT=$BEFORE" >> "$GITHUB_ENV"
          else
            echo "There is no earlier commit to compare with, so every finding is new."
          fi
      - uses: actions/setup-node@v5
        with:
          node-version: __NODE__
          package-manager-cache: false
      - name: Install
        run: |
          __INSTALL__
      __RECORD_STEPS__
      - name: Replay the regressions, and search
        run: |
          __CD__
          reports=$REPORTS seeds=${{ matrix.seeds }} services=${{ matrix.services }}
          set -- ${{ matrix.args }}
          # A failure is traced to one of the edits since this commit.
          export CACHE_SIM_CHANGED_SINCE=${BASE_COMMIT:-HEAD^}
          __SEARCH__
      # This follows the search, so that a job that ends early does not save the base's findings as its own.
      - uses: actions/cache/restore@v5
        if: ${{ env.BASE_COMMIT }}
        with:
          path: ${{ runner.temp }}/baseline.json
          key: cache-sim-baseline/${{ matrix.name }}/${{ env.BASE_COMMIT }}
      - name: Report, and fail on what is new
        run: |
          __CD__
          reports=$REPORTS services=${{ matrix.services }} baseline=$RUNNER_TEMP/baseline.json base_commit=${BASE_COMMIT:-}
          __JUDGE__
          cp "$reports/run/campaign.json" "$RUNNER_TEMP/baseline.json"
          cat "$reports/run/summary.md" >> "$GITHUB_STEP_SUMMARY"
          exit "$code"
      - uses: actions/cache/save@v5
        if: ${{ !cancelled() && github.event_name == 'push' }}
        with:
          path: ${{ runner.temp }}/baseline.json
          key: cache-sim-baseline/${{ matrix.name }}/${{ github.sha }}
      # A private repository may have no code scanning.
      - uses: github/codeql-action/upload-sarif@v4
        if: ${{ !cancelled() && github.event_name == 'push' }}
        continue-on-error: true
        with:
          sarif_file: reports/${{ matrix.name }}/run/findings.sarif
          category: cache-sim-${{ matrix.name }}
      - uses: actions/upload-artifact@v6
        if: ${{ always() }}
        with:
          name: cache-sim-${{ matrix.name }}
          path: reports/${{ matrix.name }}
          retention-days: 14
      - name: Say how to replay a failure on your computer
        if: ${{ failure() }}
        run: |
          echo "The commands above need commit $GITHUB_SHA and the reports. In the repository's root, run:"
          echo "  git fetch origin $GITHUB_SHA && git checkout $GITHUB_SHA"
          echo "  gh run download $GITHUB_RUN_ID --name cache-sim-${{ matrix.name }} --dir reports/${{ matrix.name }}"
