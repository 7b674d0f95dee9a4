# yaml-language-server: $schema=./scenario.schema.json

# Ordinary operations of a full cache, all in one run: machines evict, one is down long enough to be fenced and then restarts, and
# later one is lost and replaced. Redis clients send transactions throughout.
#
# What a cache gets wrong: each of these works alone, but together they bring an old value back or tear a transaction.
#
# What to look at: the epochs around the wrong response, and which machine had discarded its records.
name: full-cluster-repaired
tags: [redis, members, features]
story: >
  Full machines evict values while they restart and one is replaced. No old value may return, and transactions that were atomic
  before must stay atomic.

cluster:
  { machines: 3, spares: 1, replication: 3, durability: journal, transport: connections, discovery: true }

network:
  latency: { kind: lognormal, median: 1ms, p99: 8ms }

workload:
  protocol: redis
  clients: 3
  operations: 30
  keys: 4
  mix: { get: 2, set: 2, delete: 1, transaction: 6 }

timing: { expiryMs: 100ms, repairMs: 300ms, healthMs: 500ms }
thresholds: { recordsMax: 6, stubsMax: 10 }

changes:
  - { remove: [n3], add: [s1], at: 4s..5s }

faults:
  - { kind: crash, disk: kept, among: [n1, n2, n3], count: 1, lasts: 1500ms..3s, between: 500ms..4s }
  - { kind: crash, disk: kept, count: 0..2, lasts: 50ms..500ms, between: 1s..6s }
  - { kind: partition, shape: [isolate-one, bridge], count: 0..1, lasts: 200ms..1s, between: 1s..6s }

swarm: false

phases: { safety: 7s, settle: 8s, audit: 3s }
