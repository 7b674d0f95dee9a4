# yaml-language-server: $schema=./scenario.schema.json

# As in `small-worlds`, two or three rare things come together, and here they concern disks. Journals are rewritten after a
# few writes. A record is confirmed while the disk is busy with the one before, and then the power fails.
#
# What a cache gets wrong: a new journal lacks what was being written when its replacement began. A request is repeated
# while the disk is slow, and carried out twice. After a restart, an older record counts, because it is behind the newer one, or
# those are missing that the machine came to own when members changed.
#
# What to look at: how long each sync took, and what each journal contained at the last power loss.
name: small-journals
tags: [everything, machines, disks, members, features]
story: >
  Limits and periods of the cache are small, and machines keep their data on disks that are slow, fail and lose power.
  Clients use everything that the cache can do. What was confirmed must be there.

worlds: small
weight: 8

cluster: { machines: 4, spares: 2, replication: 3, durability: journal }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

disk:
  sync: { kind: lognormal, median: 3ms, p99: 60ms }

workload:
  clients: 8
  operations: 13
  keys: 3
  mix: { get: 5, set: 5, delete: 1, compareAndSet: 3, touch: 1, getOrLoad: 1, others: 5 }
  bursts: 50%
  waitForOthers: 100ms
  ttl: { lasts: 50ms..3s, share: 20% }

changes:
  - { add: [s1], at: 500ms..2s, givesUp: { after: 1ms..100ms, share: 30% } }
  - { drain: [n2], add: [s2], meanwhile: 0ms..500ms, givesUp: { after: 1ms..100ms, share: 30% } }

faults:
  - { kind: power-loss, count: 0..4, lasts: 50ms..500ms }
  - { kind: crash, disk: kept, count: 0..5, lasts: 1ms..200ms }
  - {
      kind: crash,
      disk: kept,
      count: 0..4,
      lasts: 20ms..200ms,
      when: { sends: any, receives: any, reaches: any, number: 1..3, within: 3s },
    }
  - { kind: torn-write, count: 0..4, lasts: 20ms..500ms }
  - { kind: sync-failure, share: 20%..100%, count: 0..3, lasts: 100ms..1s }
  - { kind: full-disk, count: 0..2, lasts: 50ms..1s }
  - { kind: slow-disk, factor: 10..200, count: 0..4, lasts: 100ms..1s }
  - { kind: partition, shape: [halves, isolate-one, one-way], count: 0..4, lasts: 50ms..500ms }
  - { kind: loss, share: 5%..50%, count: 0..3, lasts: 100ms..2s }
  - { kind: duplicate, share: 5%..100%, count: 0..2, lasts: 100ms..2s }
  - { kind: reorder, share: 5%..100%, count: 0..3, lasts: 100ms..3s }

phases: { safety: 6s, settle: 5s, audit: 2s }
