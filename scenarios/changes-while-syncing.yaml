# yaml-language-server: $schema=./scenario.schema.json

# A sync takes longer than a change of members. So an owner gets a write in one configuration, and has it on its disk in the
# next one, when a new owner has already taken over what it held.
#
# What a cache gets wrong: the owner confirms the write all the same, and a majority of the new owners never sees it.
#
# What to look at: the epoch of the request, and that of the node when it answers.
name: changes-while-syncing
tags: [members, disks, features]
story: >
  Members change while writes wait for slow disks. Every answer must be right, and no confirmed write may be lost.

worlds: small
weight: 2

cluster: { machines: 4, spares: 2, replication: 3, durability: journal }

network:
  latency: { kind: lognormal, median: 1ms, p99: 4ms }

workload:
  clients: 8
  operations: 10
  keys: 6
  mix: { get: 3, set: 6, delete: 1 }
  begins: 1s
  gap: 1ms..80ms

changes:
  - {
      add: [s1],
      drain: [n1],
      at: 1s..1200ms,
      when: { receives: [store, policy], number: 1..8, within: 300ms },
    }
  - { add: [s2], drain: [n2], at: 1s, when: { receives: [store, policy], number: 1..4, within: 300ms } }

faults:
  - { kind: slow-disk, factor: 20..200, count: 0..8, between: 900ms..2s, lasts: 200ms..800ms }
  - { kind: slow-link, factor: 10..100, count: 0..3, between: 1s..1600ms, lasts: 50ms..400ms }

phases: { safety: 2500ms, settle: 5s, audit: 1200ms }
