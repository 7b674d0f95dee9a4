# yaml-language-server: $schema=./scenario.schema.json

# Machines have room for four values, and announce those that are evicted, as they do for keyspace notifications. Meanwhile one
# machine takes the place of another.
#
# What a cache gets wrong: one replica announces what it has evicted, while others still serve it. A journal, which does not record
# evictions, brings an announced value back.
#
# What to look at: which machines still had the value when it was announced.
name: announced-evictions
tags: [machines, members, features]
story: >
  Full machines evict values while they crash, are cut off, join and leave. Nobody may find a value after it was announced as evicted,
  and none is announced twice.

cluster: { machines: 3, spares: 1, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 10ms } }

workload:
  clients: 4
  operations: 28
  keys: 8
  mix: { get: 8, set: 3, touch: 1, getOrLoad: 1 }
  ttl: { lasts: 100ms..3s, share: 25% }

timing: { expiryMs: 100ms }
thresholds: { recordsMax: 4, stubsMax: 100, announces: 1 }

changes:
  - { add: [s1], at: 2s..5s }
  - { drain: [n1], at: 5s..7s }

faults:
  - { kind: crash, disk: kept, count: 1..3, lasts: 100ms..1s }
  - { kind: partition, shape: [isolate-one, one-way], count: 0..2, lasts: 200ms..1500ms }

phases: { safety: 9s, settle: 6s, audit: 3s }
