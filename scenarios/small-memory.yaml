# yaml-language-server: $schema=./scenario.schema.json

# As in `full-caches`, but what is limited are the bytes of all values and their keys, and not their number. There is room for about
# three.
#
# What a cache gets wrong: it counts the bytes of a replaced value twice or not at all, and evicts everything or nothing. It evicts
# only when there are too many values.
#
# What to look at: the bytes that each machine held, and what it evicted.
name: small-memory
tags: [machines, features]
story: >
  Machines have little memory and evict values, while clients write and delete. A value may be gone at any time, but nobody may
  find an older one, and no machine holds more than it may.

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 10ms } }

workload:
  clients: 6
  operations: 16
  keys: 6
  mix: { get: 6, set: 4, delete: 3, touch: 1, compareAndSet: 1, getOrLoad: 2 }
  ttl: { lasts: 50ms..10s, share: 50% }
  gap: 10ms..60ms
  deadline: 1s

timing: { expiryMs: 20ms, repairMs: 100ms }
thresholds: { bytesMax: 30, stubsMax: 100, shortPercent: 400 }

faults:
  - { kind: partition, shape: [isolate-one, one-way], count: 0..2, lasts: 50ms..300ms }
  - { kind: jitter, share: 10%..50%, by: 10ms..80ms, count: 0..1, lasts: 200ms..600ms }
  - { kind: crash, count: 0..2, lasts: 50ms..200ms }
  # What was sent long ago arrives after others have forgotten what came later.
  - { kind: slow-link, factor: 100..900, count: 0..4, lasts: 100ms..300ms }

phases: { safety: 2s, settle: 4s, audit: 4500ms }
