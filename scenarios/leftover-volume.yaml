# yaml-language-server: $schema=./scenario.schema.json

# A cluster was deleted and installed again, but one volume stayed behind. A member or a new node starts on it. Later the operator wipes that
# volume.
#
# What a cache gets wrong: it takes the membership on the old volume for a newer one, and the healthy nodes drop their data. Or it
# serves the values of the earlier cluster.
#
# What to look at: `DISK OF AN EARLIER CLUSTER` in the event log, and the other nodes after it. One wrong disk is within the
# fault budget, so no guarantee is waived.
name: leftover-volume
tags: [operator, disks, features]
story: >
  One node starts on the volume of an earlier cluster. The others must keep their data and keep serving.

# The default policies, without naive: it has no write-ahead log and cannot join a cluster.
policies: [abd, paxos, multi-paxos]

cluster: { spares: 1, durability: journal, transport: connections, discovery: true }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload: { clients: 3, operations: 20, keys: 3, mix: { get: 5, set: 5, delete: 1 }, deadline: 500ms }

swarm: false
faults:
  - { kind: foreign-disk, resizes: 0..2, count: 1, lasts: 1s..7s, between: 1500ms..9s }
  - { kind: crash, disk: kept, count: 0..1, lasts: 50ms..500ms, between: 1500ms..9s }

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

phases: { safety: 9s, settle: 2s, audit: 1s, quorum: 100ms }
