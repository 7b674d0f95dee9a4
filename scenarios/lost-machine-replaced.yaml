# yaml-language-server: $schema=./scenario.schema.json

# One of three machines is lost with its disk, and the operator starts a node elsewhere. Nobody tells
# the cluster which member the new node replaces.
#
# What a cache gets wrong: it adds the new node first and removes the lost one later. In between it has four members, so keys
# have different replicas and transactions are split.
#
# What to look at: atomic-transactions under multi-paxos, and the members of each epoch.
name: lost-machine-replaced
tags: [redis, members, features]
story: >
  A machine is lost and a new node joins by itself, while Redis clients send transactions over several keys. Transactions
  that were atomic before must stay atomic throughout.

cluster:
  { machines: 3, spares: 1, replication: 3, durability: journal, transport: connections, discovery: true }

network:
  latency: { kind: lognormal, median: 2ms, p99: 15ms }

workload:
  protocol: redis
  clients: 5
  operations: 24
  keys: 1
  mix: { get: 1, set: 1, pipeline: 1, transaction: 8 }
  bursts: 80%

changes:
  - { remove: [n3], add: [s1], at: 1s..2s }

faults:
  - { kind: crash, disk: kept, count: 0..2, lasts: 50ms..500ms, between: 1s..5s }
  - { kind: partition, shape: [isolate-one, bridge], count: 0..1, lasts: 200ms..1s, between: 1s..5s }

phases: { safety: 6s, settle: 8s, audit: 3s }
