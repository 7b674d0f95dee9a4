# yaml-language-server: $schema=./scenario.schema.json

# Each machine has room for three values, and clients use more keys. So machines evict values all the time, each of them others,
# and keep only the versions. They soon forget these too, since room for them is short.
#
# What a cache gets wrong: the version of an evicted value is lost, and an older value comes back from another machine. Deleted keys
# still count, so that values are evicted although there is room.
#
# What to look at: which machines had evicted the key before the wrong answer.
name: full-caches
tags: [machines, features]
story: >
  Machines are full and evict values, while clients write and delete. A value may be gone at any time, but nobody may find
  an older one.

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
thresholds: { recordsMax: 3, stubsMax: 100, shortPercent: 400 }

faults:
  - { kind: partition, shape: [isolate-one, one-way], count: 0..2, lasts: 50ms..300ms }
  - { kind: jitter, share: 10%..50%, by: 10ms..80ms, count: 0..1, lasts: 200ms..600ms }
  - { kind: crash, count: 0..2, lasts: 50ms..200ms }
  # What was sent long ago arrives after others have forgotten what came later.
  - { kind: slow-link, factor: 100..900, count: 0..4, lasts: 100ms..300ms }

phases: { safety: 2s, settle: 4s, audit: 4500ms }
