# yaml-language-server: $schema=./scenario.schema.json

# Clients load what they miss. They read one key all the time and never write it again, while rarely used keys fill the machines.
# Then one machine fails, and later another one.
#
# What a cache gets wrong: only the replica that answers reads counts them as a use, so the others evict the hottest key first. A
# machine that has restarted lacks it, and never gets it back, since it has its version.
#
# What to look at: which machines had evicted the hot key when the machine failed that served it.
name: hot-keys-failover
tags: [machines, features]
story: >
  Full machines evict values, while clients read one key again and again. It must still be there when any one machine fails, also
  after another one has restarted.

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload:
  clients: 3
  operations: 37
  keys: 12
  popularity: { kind: hot, keys: 1, share: 60% }
  mix: { get: 1, getOrLoad: 6 }
  gap: 260ms..340ms
  loads: 1ms..10ms
  deadline: 250ms

# The short deadline must leave time for a retry in each step of a load.
timing: { retryMs: 20ms, repairMs: 200ms, healthMs: 200ms }
thresholds: { recordsMax: 6, stubsMax: 100 }

faults:
  - { kind: crash, disk: kept, count: 1, between: 3500ms..5500ms, lasts: 1s..1500ms }
  - { kind: crash, disk: lost, count: 0..1, between: 9s..11s, lasts: 1s..1500ms }
  - { kind: pause, count: 0..1, between: 9s..11s, lasts: 1s..1500ms }
  - { kind: partition, shape: isolate-one, count: 0..1, between: 9s..11s, lasts: 1s..1500ms }

swarm: false

phases: { safety: 11s, settle: 2500ms, audit: 3s }
