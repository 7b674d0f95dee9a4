name: rival-candidates
story: Two nodes reach each other only through a third, while power cuts force elections and hit the voters.
cluster: { machines: 3, replication: 3, durability: journal }
network: { latency: { kind: lognormal, median: 2ms, p99: 12ms } }
workload: { clients: 6, operations: 16, keys: 1, mix: { get: 1, set: 1 }, bursts: 100% }
faults:
  - { kind: partition, shape: bridge, count: 1, at: 300ms, lasts: 7s }
  - { kind: power-loss, count: 6..10, lasts: 1ms..10ms }
  - {
      kind: aimed,
      target: node sends the answer to vote,
      effect: power-cut,
      each: 1ms..3ms,
      count: 4..8,
      lasts: 1s,
    }
  - { kind: jitter, share: 30%..60%, by: 10ms..150ms, count: 1, at: 300ms, lasts: 7s }
swarm: false
phases: { safety: 8s, quorum: 100ms, settle: 2s, audit: 1200ms }
