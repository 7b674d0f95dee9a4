# yaml-language-server: $schema=./scenario.schema.json

# A bit flips in the log of a server that has no peers. No other copy exists, so the server may lose its data.
#
# What a cache gets wrong: it trusts the log up to the damage, and serves values that later entries had replaced or deleted.
#
# What to look at: `BIT FLIPPED` in the event log, and the first reads after the restart.
name: damaged-single-log
tags: [operator, disks, features]
story: >
  The log of a single server is damaged. Reads may miss afterwards, but must not return outdated values.

# The default policies, without naive: it has no write-ahead log and cannot join a cluster.
policies: [abd, paxos, multi-paxos]

cluster: { machines: 1, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload: { clients: 3, operations: 20, keys: 6, mix: { get: 5, set: 5, delete: 1 }, deadline: 500ms }

swarm: false
faults:
  - { kind: bit-rot, file: log, count: 1..2, lasts: 50ms..300ms, between: 2s..6s }

budget: { enforced: false }

thresholds: { journalBytesPerPart: 4096, logSlackBytes: 1048576 }

invariants:
  [
    honest-readiness,
    no-silent-failure,
    rejections-have-causes,
    no-thin-air,
    no-unhandled-rejection,
    no-outdated-hit,
    operations-end,
  ]

phases: { safety: 6s, settle: 2s, audit: 1s, quorum: 100ms }
