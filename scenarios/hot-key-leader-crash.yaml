# yaml-language-server: $schema=./scenario.schema.json

# Clients read one key all the time, while rarely used keys fill the nodes. Then the leader of the hot key crashes, or any node if
# the policy has no leader.
#
# What a cache gets wrong: replicas that serve no reads evict the hot key, so a failover sends its readers to the origin.
#
# What to look at: which replicas had evicted the hot key before the crash.
name: hot-key-leader-crash
tags: [machines, features]
story: >
  The node that serves a hot key crashes while all nodes are full. The key must still be cached.

weight: 15

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 3ms } }

workload:
  clients: 2
  operations: 36
  keys: 14
  popularity: { kind: hot, keys: 1, share: 75% }
  mix: { getOrLoad: 1 }
  gap: 70ms..80ms
  bursts: 0%
  loads: 1ms..3ms
  deadline: 60ms

faults:
  - { kind: crash, among: leader, at: 2200ms, lasts: 500ms }

timing: { retryMs: 10ms }
thresholds: { recordsMax: 6, stubsMax: 100 }
swarm: false
phases: { safety: 2700ms, quorum: 100ms, settle: 300ms, audit: 501ms }
