# yaml-language-server: $schema=./scenario.schema.json

# Programs keep keys that belong together in a namespace, and clear it as a whole. This is one write, of which each machine
# hears at another time. Meanwhile clients on all machines use the keys.
#
# What a cache gets wrong: a machine that has not heard of it yet returns what was cleared. A write goes to the old keys and
# to the new ones, and so happens twice. A new value has the version of an old one.
#
# What to look at: when each machine heard of the clearing, and what it did in between.
name: grouped-keys
tags: [network, machines, features]
story: >
  Clients do not delete keys one by one: they clear a namespace. Nobody may find a value that was there before.

cluster: { machines: 4, replication: 3 }

network: { latency: { kind: lognormal, median: 4ms, p99: 60ms } }

workload:
  protocol: groups
  clients: 10
  operations: 14
  keys: 1
  mix: { get: 6, set: 3, delete: 3, touch: 1, compareAndSet: 1, getOrLoad: 2 }
  ttl: { lasts: 10s..20s, share: 20% }
  gap: 30ms..150ms
  bursts: 0%
  deadline: 4s

faults:
  - { kind: slow-link, count: 2..8, lasts: 200ms..1s }
  - { kind: loss, share: 20%..70%, count: 0..3, lasts: 100ms..500ms }
  - { kind: crash, count: 0..3, lasts: 100ms..300ms }

phases: { safety: 2s, settle: 5s, audit: 5s }
