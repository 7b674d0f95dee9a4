# yaml-language-server: $schema=./scenario.schema.json

# An operator restores one node's folder from a backup, while the cluster runs. The log is intact, but it lacks writes that the
# node has acknowledged.
#
# What a cache gets wrong: the node votes with its old log. Together with a replica that missed a write, it then forms a majority
# for the older value.
#
# What to look at: `OLDER COPY` in the event log, and whether the node catches up before it votes.
name: restored-volume
tags: [operator, disks, features]
story: >
  One node restarts on an older copy of its own disk. No acknowledged write may be reverted.

# The default policies, without naive: it has no write-ahead log and cannot join a cluster.
policies: [abd, paxos, multi-paxos]

cluster: { durability: journal, transport: connections, discovery: true }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload: { clients: 3, operations: 20, keys: 3, mix: { get: 5, set: 5, delete: 1 }, deadline: 500ms }

swarm: false
faults:
  - { kind: older-disk, count: 1, lasts: 1s..4s, between: 1s..6s }
  - { kind: partition, shape: isolate-one, count: 0..2, lasts: 500ms..2s, between: 1s..6s }

timing: { healthMs: 500ms, expiryMs: 500ms, repairMs: 500ms }
thresholds: { journalBytesPerPart: 4096 }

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
    acknowledged-writes-survive,
    replicas-converge,
    members-agree,
  ]

phases: { safety: 6s, settle: 2s, audit: 1s, quorum: 100ms }
