# yaml-language-server: $schema=./scenario.schema.json

# A short form of `stampede-with-loader`. Values expire between bursts, so most bursts begin with a miss on every node.
#
# What a cache gets wrong: it runs two loaders for one key on a node, or lets a slow load overwrite a later write.
#
# What to look at: when each loader began and ended, and the writes in between.
name: concurrent-loads
tags: [network, features]
story: >
  Several clients of each node miss the same key at once. They must share one load.

weight: 15

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 8
  operations: 8
  keys: 2
  mix: { get: 2, set: 1, delete: 1, getOrLoad: 12 }
  ttl: { lasts: 20ms..150ms }
  loads: 10ms..80ms
  bursts: 80%
  deadline: 400ms

faults:
  - { kind: jitter, share: 5%..30%, by: 10ms..80ms, count: 0..1, lasts: 200ms..600ms }
  - { kind: pause, count: 0..1, lasts: 20ms..200ms }

swarm: false
phases: { safety: 1200ms, quorum: 100ms, settle: 300ms, audit: 501ms }
