# yaml-language-server: $schema=./scenario.schema.json

# Two machines lose their memory at the same time. Of the keys that both owned, only one owner remembers anything, and perhaps not
# the last write: these values are given up after a while, so that clients can use the keys again. All others have enough owners
# left.
#
# What a cache gets wrong: it gives up all values, or it never does, and nobody can use some keys any more.
#
# What to look at: which values are deleted without a client, and what the other owners of these keys held.
name: half-forgotten
tags: [machines, features]
story: >
  Two machines lose their memory together, and with it the majority of some keys. Only the values of these keys may be given up,
  and clients must be able to go on with all keys.

cluster: { machines: 5, replication: 3 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 10ms }

workload:
  clients: 5
  operations: 16
  keys: 10
  mix: { get: 3, set: 6, delete: 1, compareAndSet: 1, getOrLoad: 1 }
  deadline: 300ms

timing: { repairMs: 50ms }

faults:
  - { kind: crash, count: 4..8, between: 500ms..1500ms, lasts: 20ms..300ms }

budget: { forgetting: 2 }

invariants:
  [
    operations-end,
    no-thin-air,
    no-expired-hit,
    no-contradiction,
    single-flight,
    audit-complete,
    statistics-add-up,
    bounds,
    no-leftovers,
    no-unhandled-rejection,
  ]

phases: { safety: 3s, settle: 7s, audit: 2s }
