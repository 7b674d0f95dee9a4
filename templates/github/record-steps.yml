- name: Prepare the test databases
  __SECRETS__
  run: |
    __CD__
    __PREPARE__
    # The next step gets the variables that this one has exported.
    (umask 077 && export -p >"$RUNNER_TEMP/cache-sim-prepared")
- name: Record
  __SECRETS__
  run: |
    __CD__
    eval "$(cat "$RUNNER_TEMP/cache-sim-prepared")"
    rm "$RUNNER_TEMP/cache-sim-prepared"
    __RECORD__
