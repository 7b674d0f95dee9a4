# yaml-language-server: $schema=./scenario.schema.json

# As in `any-order`, messages are late, each by another time. Here all values expire within a few message delays, and clients
# mostly read and touch them. So a value ends while one machine reads it and another one extends its life.
#
# What a cache gets wrong: two touches get the same number, and the shorter one wins. A value that was touched in time is gone,
# or one that has expired comes back.
#
# What to look at: the time at which the value would have ended without the last touch.
name: any-order-expiry
tags: [network, features]
story: >
  Values live for less time than some messages take, and messages arrive in almost any order. A value must be there until its
  end, and not longer.

weight: 5

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 5
  operations: 13
  keys: 1
  mix: { get: 8, set: 1, delete: 1, compareAndSet: 1, touch: 4, getOrLoad: 4 }
  bursts: 50%
  gap: 10ms..40ms
  ttl: { lasts: 20ms..200ms }
  deadline: 300ms

faults:
  - { kind: jitter, share: 5%..50%, by: 10ms..80ms, count: 0..1, lasts: 100ms..800ms }

swarm: false
phases: { safety: 800ms, settle: 300ms, audit: 401ms }
# The other checks need more time than a run has.
invariants:
  [
    operations-end,
    linearizable,
    regular,
    no-expired-hit,
    acknowledged-writes-survive,
    no-contradiction,
    no-unhandled-rejection,
  ]
