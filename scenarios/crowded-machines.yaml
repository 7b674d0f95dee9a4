# yaml-language-server: $schema=./scenario.schema.json

# A program with many users asks for the same key many times at once. A node answers several callers with one question,
# makes several changes in one step, and lets others wait for their turn. Here many clients act on each machine, and the
# network between the machines is slow, so there is nearly always something under way that a caller could share.
#
# What a cache gets wrong: a caller gets the answer to a question from before its call. Whoever waits for a turn waits for
# one that has given up. A change is carried out twice, because it was taken for another one of the same machine.
#
# What to look at: which other operations of the same machine were under way when the wrong answer was given.
name: crowded-machines
tags: [network, features]
story: >
  Many callers on each machine use the same key at the same time, and the network is slow. What the cache answers one of them may
  not be right for the next.

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 4ms, p99: 60ms } }

workload:
  clients: 12
  operations: 12
  keys: 1
  mix: { get: 6, set: 3, delete: 1, touch: 1, compareAndSet: 1, getOrLoad: 1, others: 2 }
  ttl: { lasts: 10s..20s, share: 20% }
  gap: 30ms..100ms
  bursts: 0%
  deadline: 4s
  impatient: 10%

faults:
  - { kind: slow-link, count: 3..10, lasts: 200ms..1s }
  - { kind: loss, share: 20%..70%, count: 0..3, lasts: 100ms..500ms }

  - { kind: clock-offset, by: 20ms..100ms, count: 0..2 }

budget: { clockSkew: 200ms }

phases: { safety: 1500ms, settle: 5s, audit: 5s }
