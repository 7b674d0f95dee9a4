# yaml-language-server: $schema=./scenario.schema.json

# Like protocol-terms, but the writes are transactions. A leader is interrupted when only some steps of one have reached its followers.
#
# What a cache gets wrong: a new leader neither finishes nor discards the last transaction of its predecessor.
#
# What to look at: which records of the transaction each node had when the leader changed.
name: protocol-transactions
tags: [network, machines, redis, features]
story: >
  Leader after leader is interrupted in the middle of a transaction. Each transaction must take effect completely or not at all.

weight: 20

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 2ms, p99: 8ms } }

disk: { sync: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  protocol: redis
  clients: 1
  operations: 1
  keys: 1
  think: 0ms..2s
  mix: { transaction: 1 }

faults:
  - { kind: term, count: 13, sequences: [abandoned-write] }

swarm: false
detours: { share: 0% }
phases: { safety: 5m, quorum: 100ms, settle: 200ms, audit: 1200ms }
