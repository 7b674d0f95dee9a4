# yaml-language-server: $schema=./scenario.schema.json

# Clients work under a lock that all of them want. Renewals are late or lost, and machines stand still for longer than the lock lasts.
# Only the policy paxos keeps locks, so run it with `--policy paxos`.
#
# What a cache gets wrong: whoever has lost the lock releases it all the same, and frees that of somebody else. A renewal counts
# from its answer. A lock is lost because nobody answered one renewal.
#
# What to look at: when the first holder last renewed the lock, and what the second one had seen of it.
name: any-order-locks
tags: [network, machines, features]
story: >
  Clients want the same lock while machines stand still, links break and messages are late. Only one of them may hold it.

weight: 2

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 6
  operations: 12
  keys: 1
  mix: { lock: 6, get: 1, set: 1 }
  bursts: 0%
  gap: 50ms..120ms
  deadline: 600ms

faults:
  - { kind: jitter, share: 5%..100%, by: 10ms..80ms, count: 0..1, lasts: 500ms..1500ms }
  - { kind: rolling-partition, period: 20ms..150ms, count: 0..2, lasts: 500ms..1s }
  - { kind: partition, shape: one-way, count: 0..10, lasts: 20ms..150ms }
  - { kind: pause, count: 0..8, lasts: 50ms..300ms }
  # The answer to a renewal is late, and no other one gets through.
  - { kind: jitter, to: n1, share: 50%..100%, by: 20ms..80ms, count: 0..1, lasts: 1s..1500ms }
  - {
      kind: partition,
      shape: isolate-one,
      among: n1,
      count: 0..3,
      lasts: 100ms..300ms,
      when: { receives: policy-reply, number: 1..12, within: 1200ms },
    }

phases: { safety: 1500ms, settle: 300ms, audit: 701ms }
# The other checks need more time than a run has.
invariants: [exclusive-locks, linearizable, no-unhandled-rejection, no-contradiction]
