# yaml-language-server: $schema=./scenario.schema.json

# For Node.js programs: clients hardly pause, so several operations begin and end while one message is late.
#
# What a service gets wrong: it acts on an answer that was true when it was sent.
#
# What to look at: what happened between a request and its answer.
name: dense-races
tags: [network, machines, dense]
story: >
  Clients contend for one key while messages are late and processes restart at once. Every interleaving must be right.

cluster: { machines: 3, replication: 3, durability: journal, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload: { clients: 4, operations: 20, keys: 1, begins: 1s, think: 1ms..120ms }

faults:
  - { kind: jitter, share: 5%..50%, by: 10ms..300ms, count: 0..1, lasts: 1s..4s }
  - { kind: slow-link, factor: 10..200, count: 0..2, lasts: 500ms..3s }
  - { kind: clog, count: 0..2, lasts: 50ms..500ms }
  - {
      kind: aimed,
      target: internal,
      effect: [delay, overlap],
      count: 8..20,
      lasts: 300ms..700ms,
      between: 1s..3500ms,
    }
  - { kind: crash-loop, disk: kept, up: 50ms..1s, down: 1ms..20ms, count: 0..1, lasts: 500ms..2s }
  - { kind: duplicate, share: 5%..50%, count: 0..1, lasts: 1s..4s }
  - { kind: reorder, share: 10%..100%, count: 0..1, lasts: 1s..4s }

swarm: false

phases: { safety: 4s, settle: 5s, audit: 2s }
