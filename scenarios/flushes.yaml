# yaml-language-server: $schema=./scenario.schema.json

# Clients flush the cluster, as FLUSHALL does, while nodes are cut off, pause, come back empty and join. One key is deleted by each
# flush. The other one is in a namespace, and must stay.
#
# What a cache gets wrong: a flush leaves no tombstones, so any copy from before brings a key back: that of a node that was away, a hint,
# a read repair, or a write that is sent again.
#
# What to look at: when each node entered the epoch of the flush, and what it had under way then.
name: flushes
tags: [network, machines, members, features]
story: >
  Clients delete all keys at once while nodes are away. Nobody may find a value from before, and no later write may be lost.

cluster: { machines: 3, spares: 1, replication: 3 }

network:
  latency: { kind: lognormal, median: 1ms, p99: 15ms }

workload:
  protocol: flushes
  clients: 6
  operations: 23
  keys: 2
  bursts: 80%
  mix: { get: 9, set: 4, delete: 1, touch: 1, compareAndSet: 2, getOrLoad: 1 }
  ttl: { lasts: 10s..20s, share: 20% }
  deadline: 4s

changes:
  - { add: [s1], at: 2s..6s }

faults:
  - { kind: partition, shape: [isolate-one, one-way], count: 1..3, lasts: 200ms..2s }
  - { kind: slow-link, count: 0..4, lasts: 200ms..1s }
  - { kind: loss, share: 10%..50%, count: 0..3, lasts: 100ms..500ms }
  - { kind: pause, count: 0..2, lasts: 100ms..1s }
  - { kind: crash, count: 0..1, lasts: 100ms..1s }

budget: { forgetting: 1, catchUp: 3s }

phases: { safety: 8s, settle: 10s, audit: 5s }
