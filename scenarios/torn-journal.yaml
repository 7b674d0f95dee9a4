# yaml-language-server: $schema=./scenario.schema.json

# A machine dies while it writes its journal, and a part of the record is on the disk: the first few bytes, all but
# the last one, or none. It starts again, reads what it wrote, and comes to a record that ends in the middle.
# Later, the power fails for all.
#
# What a system gets wrong: it takes the torn record for the end of the world and throws the journal away, or for a
# whole one and serves half a value. It appends behind the torn record, and at the next crash everything written
# since is hidden behind it. It takes any damage for a torn end, and vouches for a journal that has lost what it
# had confirmed.
#
# What to look at: `LOST the last ... bytes` at a crash, `cache.disk.opened` at the restart after it, with the bytes
# that were dropped, and whether the machine answers at once: nobody was told of the torn record, so nothing
# is lost with it. A torn end, cut off again and again, must not become a gap in the middle.
name: torn-journal
tags: [disks, general]
story: >
  Machines crash in the middle of a write, and restart with a journal that ends within a record. That record was never
  confirmed, so they may continue with the rest at once.

cluster: { durability: journal }

network:
  latency: { kind: lognormal, median: 1ms, p99: 8ms }

disk:
  sync: { kind: lognormal, median: 3ms, p99: 30ms }

workload:
  clients: 5
  operations: 24
  keys: 3
  mix: { get: 5, set: 5, delete: 1 }
  bursts: 50%

faults:
  - { kind: torn-write, count: 2..5, lasts: 300ms..1s, between: 0s..6s }
  - { kind: power-loss, count: 1, lasts: 100ms..500ms, between: 6200ms..8s }
  - { kind: torn-write, count: 2..4, lasts: 300ms..1s, between: 8200ms..12s }

phases: { safety: 12s, settle: 5s, audit: 3s }
