# yaml-language-server: $schema=./scenario.schema.json

# Some messages take long or get lost, and some writers crash once the first replica has confirmed. So a write reaches
# one replica long before the next, or never. Meanwhile clients on other machines use the same key. Some only look.
# Others renew its time to live, load what is missing, or change what they have found.
#
# What a cache gets wrong: one client finds the new value, and the next one the old. A client hears that a key was
# deleted, and the next one finds it. An operation that changes nothing, such as renewing what has been deleted, answers
# from what a single replica has told.
#
# What to look at: for how long a write was under way when a wrong value was read, and which replicas had it by then.
name: half-made-writes
tags: [network, machines, features]
story: >
  A write takes longer than several reads, or stops half-way. Once a client has found the new value, or heard that there
  is none, nobody may find the old one.

cluster: { machines: 5, replication: 3 }

network: { latency: { kind: lognormal, median: 4ms, p99: 60ms } }

workload:
  clients: 8
  operations: 16
  keys: 1
  mix: { get: 4, set: 1, delete: 1, touch: 3, getOrLoad: 1, compareAndSet: 1 }
  ttl: { lasts: 10s..20s }
  gap: 30ms..150ms
  bursts: 0%
  deadline: 4s

faults:
  - { kind: loss, share: 50%..90%, count: 2..4, lasts: 500ms..1500ms }
  - { kind: slow-link, count: 3..10, lasts: 500ms..1500ms }
  - {
      kind: crash,
      count: 3..8,
      lasts: 100ms..300ms,
      when: { receives: [store-reply, policy-reply], number: 1..12, within: 2s },
    }

swarm: false
phases: { safety: 2500ms, settle: 5s, audit: 5s }
