# yaml-language-server: $schema=./scenario.schema.json

# Somebody forgot to rotate the logs, and a disk is full. The machine can still read everything it has, and tell
# so; it cannot keep anything new. After a while somebody clears the disk. Meanwhile machines restart, also the one
# whose disk is full, which cannot even write down that it is back.
#
# What a cache gets wrong: it keeps the value in memory, confirms it, and forgets it at the next restart. It stops
# answering at all, or dies, although it could still read. It writes half a record, gives up, and appends the next
# one behind it. Or it never finds out that there is room again.
#
# What to look at: writes that go through while one of three disks is full, as two are enough, and those that do not
# while two are; `DISK FULL` in the event log, and whether the store before it was confirmed. After the disk is
# cleared, all replicas must hold the same.
name: full-disk
tags: [disks, features]
story: >
  Disks are full for a while, one and sometimes two at a time, and machines are cut off in turn. A machine with a full disk must
  refuse new writes, and continue to answer reads.

cluster: { durability: journal }

network:
  latency: { kind: lognormal, median: 2ms, p99: 15ms }

workload:
  clients: 4
  operations: 26
  keys: 3
  mix: { get: 5, set: 5, delete: 1 }

faults:
  - { kind: full-disk, count: 2..5, lasts: 500ms..3s }
  - { kind: crash, disk: kept, count: 2..6, lasts: 100ms..1s }
  # Whoever leads a key is cut off, and the next one has no room for what it has missed.
  - { kind: full-disk, count: 1, lasts: 6s..9s }
  - { kind: rolling-partition, period: 700ms..1500ms, count: 1, lasts: 6s..9s }

# Others take over from a machine that restarts, and may find newer values than they can keep.
timing: { healthMs: 200ms }
thresholds: { journalBytesPerPart: 100, suspectedAfter: 1 }

phases: { safety: 11s, settle: 5s, audit: 3s }
