name: faults
story: The database is killed, pauses and is cut off, while transactions compete for three rows.
cluster: { machines: 3, replication: 3, durability: journal, transport: connections }
network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }
workload: { clients: 3, operations: 4, bursts: 50% }
faults:
  - { kind: crash, disk: kept, count: 0..1, lasts: 50ms..300ms }
  - { kind: pause, count: 0..2, lasts: 20ms..300ms }
  - { kind: partition, shape: [isolate-one, one-way], count: 0..1, lasts: 50ms..500ms }
phases: { safety: 2s, settle: 4s, audit: 2s }
