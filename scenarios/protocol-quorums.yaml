# yaml-language-server: $schema=./scenario.schema.json

# With three replicas, a node and any one peer are a majority, which hides mistakes in counting. Here there are five.
#
# What a cache gets wrong: its quorums do not intersect, or it counts a repeated or outdated reply.
#
# What to look at: which nodes made up each of the two quorums.
name: protocol-quorums
tags: [network, machines, protocol]
story: >
  Five replicas split into changing majorities while messages are late and repeated. Any two quorums must intersect.

weight: 15

cluster: { machines: 5, replication: 5, durability: journal }

network: { latency: { kind: lognormal, median: 2ms, p99: 12ms } }

disk: { sync: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 5
  operations: 12
  keys: 2
  think: 0ms..300ms
  mix: { get: 9, set: 8, delete: 1, compareAndSet: 1 }

faults:
  - {
      kind: aimed,
      target: result,
      effect: [isolate, clog, clog-out, power-cut],
      on: busiest,
      share: 3%..12%,
      each: 300ms..1200ms,
      count: 1,
      lasts: 3500ms,
    }
  - { kind: aimed, target: any, effect: cut, each: 600ms..2s, count: 1..6, lasts: 2s }
  - {
      kind: aimed,
      target: any,
      persists: true,
      effect: [delay, lose],
      each: 50ms..1s,
      count: 0..2,
      lasts: 300ms..1s,
    }
  - { kind: aimed, target: each, effect: power-cut, each: 1ms..100ms, count: 0..3, lasts: 1s }
  - { kind: partition, shape: [halves, bridge], count: 0..2, lasts: 400ms..1500ms }
  - { kind: jitter, share: 5%..30%, by: 20ms..600ms, count: 0..1, lasts: 2500ms..3500ms }
  - { kind: duplicate, share: 10%..50%, count: 0..1, lasts: 2500ms..3500ms }

swarm: false
phases: { safety: 3500ms, quorum: 100ms, settle: 1200ms, audit: 1200ms }
