# yaml-language-server: $schema=./scenario.schema.json

# Machines write down what they take over from others, and that takes a while. Before it is done, the keys have other owners: members
# change four times within a second. Some machines lose their disks in between and have to take over everything again, or their
# disks are full.
#
# What a cache gets wrong: it goes on with what it has begun, as if nothing had changed. What it was given as an owner of some keys
# counts for others as well. The first half of its records comes from one life of a machine, and the second half from the next one.
# It confirms what it could not keep.
#
# What to look at: in which epoch a page was asked for, and in which one it was kept.
name: moved-meanwhile
tags: [members, disks, features]
story: >
  Disks are slow or full, and members change again and again while machines still write down what they have taken over from others.
  Every answer must be right, and in the end all owners hold the same.

cluster: { machines: 4, spares: 2, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 8ms } }

disk: { sync: { kind: lognormal, median: 4ms, p99: 40ms } }

workload:
  clients: 6
  operations: 14
  keys: 10
  mix: { get: 4, set: 6, delete: 2 }
  ttl: { lasts: 30ms..400ms, share: 30% }
  gap: 20ms..160ms
  deadline: 1s

changes:
  - { add: [s1], at: 200ms..900ms }
  - { drain: [n1], meanwhile: 0ms..300ms }
  - { add: [s2], meanwhile: 0ms..300ms }
  - { drain: [n2], meanwhile: 0ms..300ms }

faults:
  - {
      kind: crash,
      disk: lost,
      count: 0..4,
      lasts: 1ms..20ms,
      when: { sends: pull-reply, number: 1..6, within: 2s },
    }
  - {
      kind: crash,
      disk: kept,
      count: 0..4,
      lasts: 1ms..50ms,
      when: { receives: [pull-reply, tree-reply], number: 1..6, within: 2s },
    }
  - { kind: slow-disk, factor: 5..40, count: 2..6, lasts: 100ms..500ms }
  - { kind: full-disk, count: 0..3, lasts: 200ms..1s }
  - { kind: loss, share: 10%..50%, count: 0..3, lasts: 100ms..500ms }
  - { kind: partition, shape: isolate-one, count: 0..5, lasts: 50ms..400ms }

timing: { repairMs: 150ms, expiryMs: 50ms, graceMs: 4s }
thresholds: { versionsPerPull: 2, charactersPerPage: 70, recordsPerSettling: 2, keysPerFetch: 3 }

budget: { forgetting: 1, catchUp: 300ms }

phases: { safety: 2500ms, settle: 4s, audit: 1300ms }
