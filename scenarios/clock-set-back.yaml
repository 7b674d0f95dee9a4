# yaml-language-server: $schema=./scenario.schema.json

# The wall clock of a machine that is alone is set back several times, by milliseconds or hours, and stays so. Whoever compares the
# end of a value with that clock keeps the value for longer.
#
# What a cache gets wrong: it takes account of the last step only, or of the first. A value that was on its way to the disk, or
# that was touched between two steps, ends too late.
#
# What to look at: every step between the writing of the value and the read.
name: clock-set-back
tags: [clocks, features]
story: >
  Somebody sets the clock of a single machine back again and again. No value may live for longer because of that.

weight: 2

cluster: { machines: 1, durability: journal }

disk: { sync: { kind: lognormal, median: 2ms, p99: 40ms } }

workload:
  clients: 5
  operations: 25
  keys: 3
  mix: { get: 8, set: 3, compareAndSet: 1, touch: 2, getOrLoad: 2 }
  ttl: { lasts: 50ms..2s }
  gap: 20ms..90ms
  bursts: 20%
  deadline: 300ms

faults:
  - { kind: clock-jump, direction: backward, by: 15ms..2s, corrected: false, count: 1..6 }
  - { kind: clock-jump, direction: backward, by: 1s..3h, corrected: false, count: 0..2 }
  # Hardly more than the clock may be wrong at any time. That is noticed as well, and several such steps add up.
  - { kind: clock-jump, direction: backward, by: 41ms..60ms, corrected: false, count: 0..6 }

budget: { clockSkew: 20ms }

swarm: false
detours: { share: 0% } # a single machine has nobody else to ask first
phases: { safety: 2s, quorum: 100ms..500ms, settle: 500ms, audit: 401ms }
# The other checks need more time than a run has.
invariants:
  [
    linearizable,
    regular,
    no-expired-hit,
    acknowledged-writes-survive,
    no-contradiction,
    operations-end,
    no-unhandled-rejection,
  ]
