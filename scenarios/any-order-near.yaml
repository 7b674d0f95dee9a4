# yaml-language-server: $schema=./scenario.schema.json

# Every machine reads near copies of what others own. Messages are lost or late, links break for moments, and machines restart. So
# some never hear that a value was replaced, and must find out that they have missed something.
#
# What a cache gets wrong: a lost message is taken for one that is still on its way. A machine that was silent for a while is not
# told of changes any more, and goes on answering.
#
# What to look at: when the machine last heard from an owner of the key, and what that owner had sent before.
name: any-order-near
tags: [network, machines, features]
story: >
  Machines answer from near copies while messages are lost, late and out of order. No copy may be older than it is allowed to be.

weight: 5

cluster: { machines: 6, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 6
  operations: 16
  keys: 3
  mix: { near: 12, set: 2, delete: 1, touch: 1 }
  bursts: 20%
  gap: 30ms..90ms
  ttl: { lasts: 20ms..1s, share: 40% }
  deadline: 300ms

faults:
  - { kind: jitter, share: 1%..30%, by: 10ms..80ms, count: 0..1, lasts: 200ms..1s }
  - { kind: loss, share: 2%..40%, count: 0..3, lasts: 100ms..1s }
  - { kind: partition, shape: [isolate-one, one-way, halves], count: 0..5, lasts: 20ms..150ms }
  - { kind: crash, count: 0..2, lasts: 1ms..30ms }

thresholds: { watcherSilenceMs: 300 }
budget: { forgetting: 1, catchUp: 100ms }
swarm: false
phases: { safety: 1400ms, settle: 300ms, audit: 401ms }
# The other checks need more time than a run has.
invariants: [near-copies, linearizable, regular, no-expired-hit, no-contradiction, no-unhandled-rejection]
