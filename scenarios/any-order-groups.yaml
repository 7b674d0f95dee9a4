# yaml-language-server: $schema=./scenario.schema.json

# As in `any-order`, messages are late, each by another time. Here clients do not delete a key but clear its namespace, as in
# `grouped-keys`. Each machine hears of that at another time, and some are about to read or write.
#
# What a cache gets wrong: machines that ask whether a namespace was cleared share an answer, also with those who ask later. So a
# value is found after it was cleared, or a new one is lost.
#
# What to look at: which clearing each machine knew of when it read.
name: any-order-groups
tags: [network, features]
story: >
  Clients clear namespaces while messages arrive in almost any order. Nobody may find a value that was there before.

weight: 5

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  protocol: groups
  clients: 8
  operations: 13
  keys: 1
  mix: { get: 6, set: 3, delete: 3, compareAndSet: 2, touch: 2, getOrLoad: 1 }
  bursts: 50%
  gap: 5ms..20ms
  ttl: { lasts: 5s..10s, share: 10% }
  deadline: 300ms

faults:
  - { kind: jitter, share: 20%..70%, by: 10ms..80ms, lasts: 400ms..500ms }

swarm: false
phases: { safety: 500ms, settle: 300ms, audit: 401ms }
# The other checks need more time than a run has.
invariants: [linearizable, regular, no-expired-hit, no-contradiction, no-unhandled-rejection]
