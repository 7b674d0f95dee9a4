name: restarted-voters
story: Each node in turn is cut off, and the other two restart just before it returns. Clients are slow, so it may still think that it leads.
cluster: { machines: 3, replication: 3, durability: journal }
network: { latency: { kind: lognormal, median: 2ms, p99: 12ms } }
workload: { clients: 3, operations: 8, keys: 1, mix: { get: 1, set: 1 }, gap: 200ms..900ms, bursts: 0% }
faults:
  - { kind: partition, shape: isolate-one, among: n1, at: 1s, lasts: 800ms }
  - { kind: crash, disk: kept, among: n2, at: 1750ms, lasts: 10ms }
  - { kind: crash, disk: kept, among: n3, at: 1780ms, lasts: 10ms }
  - { kind: partition, shape: isolate-one, among: n2, at: 2300ms, lasts: 800ms }
  - { kind: crash, disk: kept, among: n1, at: 3050ms, lasts: 10ms }
  - { kind: crash, disk: kept, among: n3, at: 3080ms, lasts: 10ms }
  - { kind: partition, shape: isolate-one, among: n3, at: 3600ms, lasts: 800ms }
  - { kind: crash, disk: kept, among: n1, at: 4350ms, lasts: 10ms }
  - { kind: crash, disk: kept, among: n2, at: 4380ms, lasts: 10ms }
swarm: false
phases: { safety: 6s, quorum: 100ms, settle: 2s, audit: 1200ms }
