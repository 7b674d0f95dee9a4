# yaml-language-server: $schema=./scenario.schema.json

# Clients write many short-lived keys while one node is down for long. Only a few keys are live at any time, and the nodes do not
# evict.
#
# What a cache gets wrong: it keeps a tombstone of every expired key for the absent node, until it rejects all new keys.
#
# What to look at: writes that fail with store-full, and how many keys are live then.
name: expiring-without-a-node
tags: [operator, machines, features]
story: >
  Keys expire while one of three nodes is down. A cache with almost no live keys must not stay full.

# The default policies, without naive: it has no write-ahead log and cannot join a cluster.
policies: [abd, paxos, multi-paxos]

cluster: { durability: journal, transport: connections, discovery: true }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload:
  clients: 2
  operations: 28
  keys: 30
  mix: { get: 1, set: 9 }
  ttl: { lasts: 50ms..150ms, share: 100%, aimed: 0% }
  bursts: 0%
  deadline: 300ms

swarm: false
faults:
  - { kind: crash, disk: kept, among: [n3], count: 1, at: 1s..1500ms, lasts: 11s }

timing: { healthMs: 300ms, expiryMs: 100ms, repairMs: 300ms }
thresholds: { recordsMax: 8 }

invariants:
  [
    honest-readiness,
    no-silent-failure,
    rejections-have-causes,
    no-thin-air,
    no-unhandled-rejection,
    operations-end,
    linearizable,
    regular,
    no-expired-hit,
  ]

phases: { safety: 12500ms, settle: 1s, audit: 1s, quorum: 100ms }
