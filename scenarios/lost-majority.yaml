# yaml-language-server: $schema=./scenario.schema.json

# Two of three nodes lose their disks at once. That is beyond the fault budget, and the cluster may stop serving until an operator
# recovers it.
#
# What a cache gets wrong: the survivor reports ready because its peers respond to pings, although every operation fails.
#
# What to look at: the operations on n1 after the crashes, beside its readiness.
name: lost-majority
tags: [operator, disks, features]
story: >
  Two of three nodes restart with empty disks. A node that cannot serve must not report ready.

# The default policies, without naive: it has no write-ahead log and cannot join a cluster.
policies: [abd, paxos, multi-paxos]

cluster: { durability: journal, transport: connections, discovery: true }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload: { clients: 3, operations: 30, keys: 3, mix: { get: 1, set: 1 }, bursts: 0%, deadline: 300ms }

swarm: false
faults:
  - { kind: crash, disk: lost, among: [n2], count: 1, at: 1500ms..1800ms, lasts: 400ms..1s }
  - { kind: crash, disk: lost, among: [n3], count: 1, at: 1500ms..1800ms, lasts: 400ms..1s }

budget: { enforced: false }

timing: { healthMs: 500ms, expiryMs: 500ms, repairMs: 500ms }
thresholds: { journalBytesPerPart: 4096 }

invariants: [honest-readiness, no-silent-failure, rejections-have-causes, no-thin-air, no-unhandled-rejection]

phases: { safety: 11s, settle: 1s, audit: 1s, limit: 1s }
