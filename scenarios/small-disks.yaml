# yaml-language-server: $schema=./scenario.schema.json

# Clients keep overwriting a few large values. The disks have room for several times the live data, but not for the log of all
# writes.
#
# What a cache gets wrong: it compacts its log only when the disk has no room left for the new file, and then stays full for good.
#
# What to look at: `DISK FULL` in the event log, and whether writes succeed again after it.
name: small-disks
tags: [operator, disks, features]
story: >
  Overwrites fill small disks with outdated log entries. The nodes must compact in time, and keep accepting writes.

# The default policies, without naive: it has no write-ahead log and cannot join a cluster.
policies: [abd, paxos, multi-paxos]

cluster: { durability: journal, transport: connections, discovery: true }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

disk: { capacity: 210KB }

workload:
  {
    clients: 3,
    operations: 30,
    keys: 4,
    mix: { get: 1, set: 5 },
    valueLength: 5000..6000,
    bursts: 0%,
    deadline: 300ms,
  }

faults:
  - { kind: crash, disk: kept, count: 0..1, lasts: 50ms..500ms, between: 1s..5s }

timing: { healthMs: 500ms, expiryMs: 500ms, repairMs: 500ms }
# The slack is that of a server, and so larger than these disks.
thresholds: { journalBytesPerPart: 4096, logSlackBytes: 1048576 }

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

phases: { safety: 12s, settle: 2s, audit: 1s, quorum: 100ms }
