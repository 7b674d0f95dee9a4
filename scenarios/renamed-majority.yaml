# yaml-language-server: $schema=./scenario.schema.json

# Two of three in-memory nodes crash together and return under new names. In some seeds, the third follows. That is beyond the
# fault budget, so the data may be lost.
#
# What a cache gets wrong: the new nodes wait for a majority of the old members, which will never return.
#
# What to look at: `NEW NAME` in the event log, and whether a node that drops its data reports that.
name: renamed-majority
tags: [operator, members, features]
story: >
  Most in-memory nodes restart under new names. The cluster must serve again, even if it is empty.

# The default policies, without naive: it has no write-ahead log and cannot join a cluster.
policies: [abd, paxos, multi-paxos]

cluster: { transport: connections, discovery: true }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload: { clients: 3, operations: 20, keys: 3, mix: { get: 5, set: 5, delete: 1 }, deadline: 500ms }

swarm: false
faults:
  - { kind: new-name, among: [n2], count: 1, at: 1500ms..1800ms, lasts: 400ms..1s }
  - { kind: new-name, among: [n3], count: 1, at: 1500ms..1800ms, lasts: 400ms..1s }
  - { kind: new-name, among: [n1], count: 0..1, lasts: 50ms..1s, between: 2s..6s }

budget: { enforced: false }

timing: { healthMs: 500ms, expiryMs: 500ms, repairMs: 500ms }

invariants:
  [
    honest-readiness,
    no-silent-failure,
    rejections-have-causes,
    no-thin-air,
    no-unhandled-rejection,
    operations-end,
  ]

phases: { safety: 6s, settle: 3s, audit: 1s, quorum: 100ms }
