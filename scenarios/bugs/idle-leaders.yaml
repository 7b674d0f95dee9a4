name: idle-leaders
story: Clients are slow, so a leader that is cut off does not notice. It returns while its successor is away, and voters restart.
cluster: { machines: 3, replication: 3, durability: journal }
network: { latency: { kind: lognormal, median: 2ms, p99: 12ms } }
workload: { clients: 3, operations: 10, keys: 1, mix: { get: 1, set: 1 }, gap: 200ms..1s }
faults:
  - { kind: rolling-partition, period: 500ms..1s, count: 1, at: 500ms, lasts: 7s }
  - {
      kind: aimed,
      target: node sends the answer to append,
      effect: power-cut,
      each: 1ms..10ms,
      count: 0..8,
      lasts: 600ms,
    }
swarm: false
phases: { safety: 8s, quorum: 100ms, settle: 2s, audit: 1200ms }
