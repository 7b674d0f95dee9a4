# yaml-language-server: $schema=./scenario.schema.json

# Nodes have capacity for two values, announce evictions and expiries, and restart often. Each node has different keys, so
# replicas evict a value at different times.
#
# What a cache gets wrong: it announces a value that another replica still serves, or that a write-ahead log restores.
#
# What to look at: which replicas and logs still had the value when it was announced.
name: announced-restarts
tags: [machines, features]
story: >
  Full nodes announce lost values between frequent restarts. An announced value must stay gone.

weight: 15

cluster: { machines: 4, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 3
  operations: 30
  keys: 6
  mix: { get: 8, set: 2 }
  ttl: { lasts: 100ms..800ms, share: 15%, aimed: 0% }
  deadline: 400ms

faults:
  - { kind: crash, disk: kept, count: 6..9, lasts: 5ms..100ms, between: 1s..5s }
  - { kind: partition, shape: isolate-one, count: 1..2, lasts: 300ms..1s }

timing: { expiryMs: 100ms }
thresholds: { recordsMax: 2, stubsMax: 100, announces: 1 }
swarm: false
phases: { safety: 5s, quorum: 100ms, settle: 300ms, audit: 501ms }
