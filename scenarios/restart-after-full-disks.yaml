# yaml-language-server: $schema=./scenario.schema.json

# All disks fill up, and the machines lose power before there is space again.
#
# What a cache gets wrong: it acknowledges a write that the full disk rejected. Nobody notices while one node has the value in memory.
#
# What to look at: writes that succeed after `DISK FULL` in the event log, and the reads of their keys after the restart.
name: restart-after-full-disks
tags: [operator, disks, features]
story: >
  All nodes restart after their disks were full. Every write that they acknowledged must be in their logs.

# The default policies, without naive: it has no write-ahead log and cannot join a cluster.
policies: [abd, paxos, multi-paxos]

cluster: { durability: journal, transport: connections, discovery: true }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload:
  {
    clients: 3,
    operations: 20,
    keys: 16,
    mix: { get: 2, set: 7, delete: 1 },
    valueLength: 3000..4000,
    bursts: 0%,
    deadline: 500ms,
  }

swarm: false
faults:
  - { kind: full-disk, among: [n1], at: 2s, lasts: 2600ms }
  - { kind: full-disk, among: [n2], at: 2s, lasts: 2600ms }
  - { kind: full-disk, among: [n3], at: 2s, lasts: 2600ms }
  - { kind: power-loss, at: 4500ms, lasts: 200ms..400ms }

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
