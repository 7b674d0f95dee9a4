# yaml-language-server: $schema=./scenario.schema.json

# The same flushes as in `flushes`, on nodes with write-ahead logs. Any number of them crash, and syncs fail.
#
# What a cache gets wrong: the log still has the flushed records, and a restart reads them. Or a node says that a key is gone before its
# log has the flush.
#
# What to look at: in which epoch a node crashed, and in which it came back.
name: flushes-journal
tags: [network, machines, disks, features]
story: >
  Clients delete all keys at once while nodes restart from their logs. No restart may bring a flushed value back.

cluster: { machines: 3, replication: 3, durability: journal }

network:
  latency: { kind: lognormal, median: 1ms, p99: 15ms }

workload:
  protocol: flushes
  clients: 6
  operations: 23
  keys: 2
  mix: { get: 9, set: 4, delete: 1, touch: 1, compareAndSet: 2, getOrLoad: 1 }
  ttl: { lasts: 10s..20s, share: 20% }
  deadline: 4s

faults:
  - { kind: crash, count: 2..8, lasts: 50ms..1s }
  - { kind: partition, shape: [isolate-one, one-way], count: 0..2, lasts: 200ms..2s }
  - { kind: loss, share: 10%..50%, count: 0..2, lasts: 100ms..500ms }
  - { kind: sync-failure, share: 20%..100%, count: 0..2, lasts: 200ms..1s }

phases: { safety: 8s, settle: 10s, audit: 5s }
