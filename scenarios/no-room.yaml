# yaml-language-server: $schema=./scenario.schema.json

# Each machine has room for four keys, and clients use more. So machines refuse new keys most of the time, until old ones have
# been deleted or have expired. What a key holds can always be changed or deleted.
#
# What a cache gets wrong: a machine that is full refuses to delete, and nobody can make room. It accepts a write of which the others
# want to know nothing. What was refused on one machine comes back from another.
#
# What to look at: what the owners held when they refused.
name: no-room
tags: [machines, features]
story: >
  Machines are full and refuse new keys, while clients write and delete. What is there can be changed and deleted, and nothing that
  was confirmed is lost.

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 10ms } }

workload:
  clients: 6
  operations: 16
  keys: 9
  mix: { get: 4, set: 6, delete: 4, touch: 1, compareAndSet: 1, getOrLoad: 2, change: 1 }
  ttl: { lasts: 100ms..1s, share: 50% }
  gap: 10ms..60ms
  deadline: 1s

timing: { graceMs: 14s, expiryMs: 20ms, repairMs: 100ms }
thresholds: { recordsMax: 4, shortPercent: 100 }

faults:
  - { kind: partition, shape: [isolate-one, one-way], count: 0..2, lasts: 50ms..300ms }
  - { kind: jitter, share: 10%..50%, by: 10ms..80ms, count: 0..1, lasts: 200ms..600ms }
  - { kind: crash, count: 0..2, lasts: 50ms..200ms }
  # What was sent long ago arrives after others have forgotten what came later.
  - { kind: slow-link, factor: 100..900, count: 0..4, lasts: 100ms..300ms }

phases: { safety: 2s, settle: 4s, audit: 4500ms }
