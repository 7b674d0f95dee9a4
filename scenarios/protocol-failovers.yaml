# yaml-language-server: $schema=./scenario.schema.json

# The busiest node, which is usually the leader, is away for longer than an election timeout, several times in a row.
#
# What a cache gets wrong: a deposed leader still serves, or a new leader chooses the wrong log.
#
# What to look at: which nodes had the lost write when the leader changed.
name: protocol-failovers
tags: [network, machines, protocol]
story: >
  Leaders are cut off, paused and crashed with writes under way, and so are their successors. No result may be stale.

weight: 35

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 2ms, p99: 12ms } }

disk: { sync: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 3
  operations: 24
  keys: 4
  think: 0ms..15ms
  mix: { get: 9, set: 8, delete: 1, compareAndSet: 1 }

faults:
  - {
      kind: aimed,
      target: result,
      effect: [isolate, isolate, clog, clog-out, pause],
      on: busiest,
      share: 3%..10%,
      each: 300ms..1500ms,
      count: 1,
      lasts: 4s,
    }
  - {
      kind: aimed,
      target: result,
      effect: power-cut,
      on: [busiest, busiest, self],
      share: 4%..15%,
      each: 1ms..400ms,
      count: 1,
      lasts: 4s,
    }
  - {
      kind: aimed,
      target: unusual,
      effect: [isolate, cut, clog-out, power-cut],
      share: 2%..10%,
      each: 50ms..1s,
      count: 0..1,
      lasts: 4s,
    }
  - {
      kind: aimed,
      target: any,
      persists: true,
      effect: [delay, lose],
      each: 50ms..1s,
      count: 0..3,
      lasts: 300ms..1s,
      between: 0s..2500ms,
    }
  - { kind: jitter, share: 5%..25%, by: 20ms..600ms, count: 0..1, lasts: 3s..4s }
  - { kind: duplicate, share: 10%..50%, count: 0..1, lasts: 3s..4s }

swarm: false
phases: { safety: 4s, quorum: 100ms, settle: 1200ms, audit: 1200ms }
