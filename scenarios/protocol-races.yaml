# yaml-language-server: $schema=./scenario.schema.json

# Clients contend for two keys while some kinds of messages are late, lost or repeated. The run is too short for idle traffic.
#
# What a cache gets wrong: it applies a repeated request twice, counts a repeated reply twice, or serves a write that is not committed.
#
# What to look at: what happened while the delayed message was under way.
name: protocol-races
tags: [network, protocol]
story: >
  Single kinds of messages are late, lost or repeated while operations overlap. Every interleaving must be right.

weight: 20

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 2ms, p99: 12ms } }

disk: { sync: { kind: lognormal, median: 2ms, p99: 20ms } }

workload:
  clients: 5
  operations: 16
  keys: 2
  mix: { get: 10, set: 6, delete: 1, compareAndSet: 1 }
  bursts: 50%
  gap: 15ms..100ms
  ttl: { lasts: 50ms..500ms, share: 10% }
  deadline: 400ms

faults:
  - { kind: aimed, target: each, effect: [delay, lose, stall], each: 20ms..300ms, count: 2..6, lasts: 400ms }
  - {
      kind: aimed,
      target: any,
      persists: true,
      effect: [delay, lose],
      each: 20ms..200ms,
      count: 0..3,
      lasts: 100ms..500ms,
    }
  - { kind: jitter, share: 10%..50%, by: 10ms..150ms, count: 0..1, lasts: 500ms..1s }
  - { kind: duplicate, share: 10%..60%, count: 0..1, lasts: 500ms..1s }
  - { kind: loss, share: 5%..30%, count: 0..1, lasts: 200ms..800ms }
  - { kind: rolling-partition, period: 30ms..200ms, count: 0..1, lasts: 300ms..700ms }

swarm: false
phases: { safety: 1200ms, quorum: 100ms, settle: 400ms, audit: 600ms }
