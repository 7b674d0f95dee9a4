name: slow-followers
story: Forwarded commands are lost, so followers run for election while the leader's appends wait for their slow disks.
cluster: { machines: 3, replication: 3, durability: journal }
network: { latency: { kind: lognormal, median: 1ms, p99: 3ms } }
disk: { sync: { kind: lognormal, median: 80ms, p99: 150ms } }
workload: { clients: 6, operations: 14, keys: 2, mix: { get: 1, set: 1 }, bursts: 0% }
faults:
  - { kind: aimed, target: node sends commands, persists: true, effect: lose, count: 8, lasts: 3s }
  - { kind: aimed, target: node sends append, effect: lose, count: 10..30, lasts: 500ms }
  - { kind: partition, shape: bridge, count: 5..8, lasts: 1s..1500ms }
swarm: false
phases: { safety: 8s, quorum: 100ms, settle: 2s, audit: 1200ms }
