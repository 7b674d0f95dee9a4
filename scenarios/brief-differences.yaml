# yaml-language-server: $schema=./scenario.schema.json

# Messages are lost, and machines are cut off, while all clients change the same few keys at the same moments. So machines hold
# different versions all the time. They compare what they hold every 50 ms, and half a second later all must be the same.
#
# What a cache gets wrong: two different records have the same version, or a comparison leaves out a part. Then nobody ever notices
# that they differ.
#
# What to look at: which machines hold what at the end, and which operations made these versions.
name: brief-differences
tags: [network, partitions, features]
story: >
  Machines miss changes of the same few keys, and compare what they hold. Soon after the last change all of them must hold the same.

weight: 5

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 12
  operations: 8
  keys: 3
  mix: { get: 1, set: 3, delete: 1, touch: 9, getOrLoad: 3 }
  bursts: 100%
  gap: 10ms..40ms
  ttl: { lasts: 5s..10s }
  deadline: 300ms

faults:
  - { kind: loss, share: 10%..60%, count: 0..2, lasts: 100ms..600ms }
  - { kind: partition, shape: [isolate-one, one-way, halves], count: 0..4, lasts: 20ms..150ms }
  - { kind: crash, count: 0..1, lasts: 1ms..30ms }
  # Whoever is behind must write again, above all that it has missed.
  - { kind: clock-offset, by: 10ms..60ms, count: 0..1 }
  - { kind: jitter, share: 10%..70%, by: 10ms..80ms, count: 0..1, lasts: 100ms..600ms }

timing: { repairMs: 50ms }
budget: { forgetting: 1, catchUp: 100ms, clockSkew: 80ms }
swarm: false
phases: { safety: 700ms, quorum: 100ms..500ms, settle: 700ms, audit: 401ms }
# The other checks need more time than a run has.
invariants:
  [replicas-converge, linearizable, regular, no-contradiction, operations-end, no-unhandled-rejection]
