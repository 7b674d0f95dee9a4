# yaml-language-server: $schema=./scenario.schema.json

# A clock that was fast is set back while programs run: by NTP, by hand, by a hypervisor. For the machine the last
# tenth of a second happens twice. Some clocks are put right after a while; one keeps its error for good, and lives
# with it, as long as it is small.
#
# What a system gets wrong: the machine goes on serving what has expired for everybody else, since by its clock there
# is time left. Versions made from wall times go backwards, and a new write loses against an older one. A timeout
# computed from wall times becomes longer by the jump, or negative.
#
# What to look at: hits on the machine whose clock is behind, after the value's time is over. Compare the expiry
# that the record carries with what that machine's clock showed. Nothing is lost and no message is late here: all of
# it is the clock.
name: clock-jump-back
tags: [clocks, general]
story: >
  The wall clock of a machine jumps back, and sometimes stays behind, while values expire. By that clock expired
  values have time left, but the machine must not return them.

network:
  latency: { kind: lognormal, median: 3ms, p99: 20ms }

workload:
  clients: 5
  operations: 24
  keys: 3
  mix: { get: 6, set: 3, delete: 1 }
  bursts: 60%
  ttl: { lasts: 400ms..2s, share: 85%, aimed: 60% }

faults:
  - { kind: clock-jump, direction: backward, by: 30ms..120ms, count: 1..3, lasts: 500ms..3s }
  - { kind: clock-jump, direction: backward, by: 5ms..30ms, count: 1, lasts: 1s, corrected: false }

budget: { clockSkew: 150ms }

phases: { safety: 9s, settle: 4s, audit: 3s }
