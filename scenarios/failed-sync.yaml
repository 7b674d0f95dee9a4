# yaml-language-server: $schema=./scenario.schema.json

# A sync fails: a cable is loose, a network volume was detached for a moment, a thinly provisioned pool has run dry.
# The operating system reports it, once, and takes the pages that it could not write for clean. The next sync
# finds nothing to do and succeeds. Everything still reads as it was written, until the machine restarts.
#
# What a system gets wrong: it tries the sync again, and believes it. (PostgreSQL did for twenty years; it became
# known in 2018.) It drops the write that failed, and confirms the next one, which lies behind the gap. It
# confirms first and looks at the result of the sync later.
#
# What to look at: `DISK FAILS` in the event log, the syncs that succeed after it, and the loss of power that shows
# which of them were true. After a failed sync only a file that was written anew can be believed (`has replaced
# its file`).
name: failed-sync
tags: [disks, general]
story: >
  Syncs of a disk fail, later ones succeed without writing the lost data, and then the machine loses power. After a
  failed sync, a machine may only confirm what it has written again.

cluster: { durability: journal }

network:
  latency: { kind: lognormal, median: 1ms, p99: 5ms }

disk:
  sync: { kind: lognormal, median: 4ms, p99: 30ms }

workload:
  clients: 6
  operations: 20
  keys: 2
  mix: { get: 4, set: 5, delete: 1 }
  bursts: 60%

faults:
  - { kind: sync-failure, share: 20%..100%, count: 3..5, lasts: 100ms..1s }
  - { kind: power-loss, count: 2..4, lasts: 50ms..500ms }

phases: { safety: 10s, settle: 5s, audit: 3s }
