# yaml-language-server: $schema=./scenario.schema.json

# As in `full-caches`, each machine has room for two values and evicts all others. Here clients do not delete a key but clear its
# namespace, as in `grouped-keys`. Which generation a namespace has is a key too, and is evicted like any other.
#
# What a cache gets wrong: it forgets the version of an evicted generation. Then the namespace seems never to have been cleared, and
# what was in it comes back.
#
# What to look at: which machines had evicted the generation, and which still had the old value.
name: full-caches-groups
tags: [machines, features]
story: >
  Machines are full and evict values, while clients clear namespaces. A value may be gone at any time, but what was
  cleared must not come back.

cluster: { machines: 6, replication: 2, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 10ms } }

workload:
  protocol: groups
  clients: 6
  operations: 16
  keys: 8
  popularity: { kind: zipf, exponent: 1 }
  mix: { get: 6, set: 4, delete: 1, touch: 1, compareAndSet: 1, getOrLoad: 2 }
  ttl: { lasts: 5s..10s, share: 30% }
  gap: 10ms..60ms
  deadline: 1s

timing: { expiryMs: 20ms, repairMs: 100ms }
thresholds: { recordsMax: 2, stubsMax: 100, shortPercent: 400 }

faults:
  - { kind: partition, shape: [isolate-one, one-way], count: 0..2, lasts: 50ms..300ms }
  - { kind: jitter, share: 10%..50%, by: 10ms..80ms, count: 0..1, lasts: 200ms..600ms }
  - { kind: crash, disk: kept, count: 0..2, lasts: 50ms..200ms }

phases: { safety: 2s, settle: 4s, audit: 4500ms }
