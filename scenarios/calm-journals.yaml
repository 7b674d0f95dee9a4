# yaml-language-server: $schema=./scenario.schema.json

# As in `whole-interface`, but machines keep journals, and clients use many keys. Nothing is wrong, so a client that is told that
# nobody knows what became of its write was told so without need. While a disk is busy, other requests come.
#
# What a cache gets wrong: it clears away what it knows of a key whose first value is still on its way to the disk.
#
# What to look at: what the machine did between the write and its sync.
name: calm-journals
tags: [calm, disks, features]
story: >
  Clients use everything that the cache can do, on healthy machines that keep journals. Every answer must be right, and no
  write may be left open.

worlds: small
weight: 3

cluster: { machines: 3, replication: 2, durability: journal }

network:
  latency: { kind: uniform, min: 100us, max: 2ms }

disk:
  sync: { kind: lognormal, median: 3ms, p99: 20ms }

workload:
  clients: 6
  operations: 16
  keys: 12
  mix: { get: 3, set: 8, delete: 4, touch: 1, compareAndSet: 2, others: 8 }
  bursts: 50%
  gap: 10ms..100ms
  deadline: 3s
  ttl: { lasts: 50ms..3s, share: 30% }

phases: { safety: 6s, settle: 4s, audit: 3500ms }
