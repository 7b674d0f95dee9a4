# yaml-language-server: $schema=./scenario.schema.json

# Something else fills the disks of one or more nodes for a few seconds, and then frees the space.
#
# What a cache gets wrong: writes time out, and no event or metric tells the operator why. Or the node does not notice that space
# has returned.
#
# What to look at: `DISK FULL` in the event log, and the events `cache.disk.full` and `cache.disk.writable` after it.
name: disks-fill-up
tags: [operator, disks, features]
story: >
  Other files fill the disks for a while. Each node must report that, and recover without help.

# The default policies, without naive: it has no write-ahead log and cannot join a cluster.
policies: [abd, paxos, multi-paxos]

cluster: { durability: journal, transport: connections, discovery: true }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload:
  {
    clients: 3,
    operations: 20,
    keys: 3,
    mix: { get: 5, set: 5, delete: 1 },
    valueLength: 300..600,
    deadline: 500ms,
  }

swarm: false
faults:
  - { kind: full-disk, count: 2..4, lasts: 2s..4s, between: 1s..6s }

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
