# yaml-language-server: $schema=./scenario.schema.json

# As in `any-order`, messages are late, each by another time. Here machines also restart with an empty memory, within a few
# milliseconds. So one that has confirmed a write forgets it before the others have heard of it, and what was sent to one run
# arrives in the next. Pages are small, so catching up takes several questions.
#
# What a cache gets wrong: a machine answers or confirms before it has caught up, or skips what lies between two pages. It takes
# an answer to its former run for one to the present one.
#
# What to look at: which machines had stored the lost value, and when each of them was last restarted.
name: any-order-restarts
tags: [network, machines, features]
story: >
  Machines forget everything and return within milliseconds, while messages arrive in almost any order. What was confirmed
  must be there.

weight: 5

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 5
  operations: 13
  keys: 3
  mix: { get: 5, set: 3, delete: 1, compareAndSet: 2, touch: 1, getOrLoad: 1 }
  bursts: 50%
  gap: 10ms..40ms
  ttl: { lasts: 5s..10s, share: 10% }
  deadline: 300ms

faults:
  - { kind: jitter, share: 10%..70%, by: 10ms..80ms, lasts: 600ms..800ms }
  - { kind: crash, count: 1..3, lasts: 1ms..30ms }
  # Each majority has only one machine in common with the one before.
  - { kind: rolling-partition, period: 20ms..120ms, count: 0..2, lasts: 300ms..600ms }

thresholds: { charactersPerPage: 80, versionsPerPull: 1 }
budget: { forgetting: 1, catchUp: 100ms }
swarm: false
phases: { safety: 800ms, settle: 300ms, audit: 401ms }
# The other checks need more time than a run has.
invariants:
  [
    linearizable,
    regular,
    no-expired-hit,
    acknowledged-writes-survive,
    no-contradiction,
    no-unhandled-rejection,
  ]
