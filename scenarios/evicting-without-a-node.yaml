# yaml-language-server: $schema=./scenario.schema.json

# Clients write far more keys than a machine has capacity for, while one machine is down for a long time.
#
# What a cache gets wrong: it keeps the stub of every evicted value for the absent replica, until it must reject new keys. Or it
# forgets the stubs, and the absent replica brings old values back.
#
# What to look at: writes that fail with store-full, and what the absent machine stores after its return.
name: evicting-without-a-node
tags: [machines, features]
story: >
  One of three full machines is away for long. The other two must keep evicting and accepting new keys, and no old value may
  return with the third.

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload:
  clients: 2
  operations: 42
  keys: 21
  mix: { get: 3, set: 7, delete: 1 }
  gap: 120ms..240ms
  bursts: 0%
  deadline: 500ms

timing: { expiryMs: 50ms, repairMs: 300ms, healthMs: 200ms }
thresholds: { recordsMax: 4, stubsMax: 8 }

faults:
  - { kind: crash, disk: kept, count: 1, lasts: 5500ms..6s, between: 500ms..7s }

phases: { safety: 8s, settle: 4s, audit: 4500ms }
