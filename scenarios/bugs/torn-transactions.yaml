name: torn-transactions
story: Nodes lose power while the records of transactions are written and copied.
cluster: { machines: 3, replication: 3, durability: journal }
network: { latency: { kind: lognormal, median: 2ms, p99: 12ms } }
disk: { sync: { kind: lognormal, median: 8ms, p99: 80ms } }
workload: { protocol: redis, clients: 3, operations: 20, keys: 1, mix: { transaction: 1 } }
faults:
  - { kind: power-loss, count: 6..10, lasts: 1ms..20ms, when: { sends: policy, number: 3..8, within: 500ms } }
  - { kind: rolling-partition, period: 300ms..800ms, count: 0..1, at: 500ms, lasts: 7s }
thresholds: { keysPerFetch: 1, charactersPerPage: 1 }
swarm: false
phases: { safety: 8s, quorum: 100ms, settle: 2s, audit: 1200ms }
