# yaml-language-server: $schema=./scenario.schema.json

# Deletions and expired values are remembered for only 200 ms, and machines are cut off, stand still or are off for longer than that. This is
# what happens in `away-too-long`, within two seconds.
#
# What a cache gets wrong: it forgets a deletion that a silent machine has not confirmed. When that machine is back, its old value
# spreads again.
#
# What to look at: which machines had the old value, and who had confirmed the deletion before it was forgotten.
name: brief-absences
tags: [partitions, machines, features]
story: >
  Machines are away for longer than the others remember deletions. Values that were deleted meanwhile must not come back.

weight: 5

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 5
  operations: 15
  keys: 4
  mix: { get: 5, set: 3, delete: 3 }
  bursts: 20%
  gap: 40ms..100ms
  ttl: { lasts: 50ms..2s, share: 40% }
  valueLength: 1..300
  deadline: 300ms

faults:
  - { kind: partition, shape: isolate-one, count: 1..3, lasts: 300ms..700ms }
  - { kind: pause, count: 0..1, lasts: 300ms..500ms }
  - { kind: crash, disk: kept, count: 0..2, lasts: 300ms..700ms }

timing: { graceMs: 200ms, expiryMs: 20ms, repairMs: 50ms }
# What a machine has missed does not fit into one answer.
thresholds: { charactersPerPage: 100, keysPerRange: 1, rangesPerComparison: 3, recordsPerLeaf: 3 }
swarm: false
phases: { safety: 1600ms, quorum: 100ms..500ms, settle: 300ms, audit: 401ms }
# The other checks need more time than a run has.
invariants:
  [
    linearizable,
    regular,
    no-expired-hit,
    acknowledged-writes-survive,
    no-contradiction,
    operations-end,
    no-unhandled-rejection,
  ]
