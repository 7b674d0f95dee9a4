# yaml-language-server: $schema=./scenario.schema.json

# As in `no-room`, but what is limited are the bytes of all values and their keys. Some values are longer than others. Each machine
# owns other keys, so some are full and others are not, and now and then one is away for longer than a client waits.
#
# What a cache gets wrong: a full machine goes on to accept longer values, and exceeds what it may hold. Or it counts as one that
# refuses to be read.
#
# What to look at: the bytes that the owners held when they refused.
name: no-memory
tags: [machines, features]
story: >
  Machines have no memory left and refuse values, while clients write and delete. Nothing that was confirmed is lost, and no
  machine holds much more than it may.

cluster: { machines: 5, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 10ms } }

workload:
  clients: 6
  operations: 16
  keys: 4
  mix: { get: 4, set: 6, delete: 3, touch: 1, compareAndSet: 1, getOrLoad: 2 }
  ttl: { lasts: 100ms..1s, share: 30% }
  begins: 1s
  gap: 10ms..60ms
  deadline: 300ms

timing: { expiryMs: 20ms, repairMs: 100ms }
thresholds: { recordsMax: 20, bytesMax: 24, shortPercent: 100 }

faults:
  - { kind: partition, shape: isolate-one, count: 0..2, between: 1s..2500ms, lasts: 300ms..1s }
  - { kind: jitter, share: 10%..50%, by: 10ms..80ms, count: 0..1, between: 1s..2s, lasts: 200ms..600ms }
  - { kind: crash, count: 0..1, between: 1s..2s, lasts: 50ms..200ms }

phases: { safety: 3s, settle: 4s, audit: 4500ms }
