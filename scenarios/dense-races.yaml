# yaml-language-server: $schema=./scenario.schema.json

# For Node.js programs: messages take about as long as timeouts, so operations, retries and background work overlap.
#
# What a cache gets wrong: it acts on an answer that was true when it was sent.
#
# What to look at: what happened between a request and its answer.
name: dense-races
tags: [network, machines, dense]
story: >
  Clients contend for one key while messages are late and processes restart at once. Every interleaving must be right.

cluster: { machines: 3, replication: 3, durability: journal, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload: { clients: 4, operations: 16, keys: 1, bursts: 70% }

faults:
  - { kind: jitter, share: 10%..100%, by: 10ms..400ms, count: 1..3, lasts: 2s..8s }
  - { kind: slow-link, factor: 10..300, count: 1..4, lasts: 1s..5s }
  - { kind: clog, count: 1..6, lasts: 100ms..1s }
  - { kind: aimed, effect: [delay, overlap, pause], count: 4..16, lasts: 500ms..2s }
  - { kind: crash-loop, disk: kept, up: 50ms..1s, down: 1ms..20ms, count: 0..2, lasts: 1s..5s }
  - { kind: duplicate, share: 5%..50%, count: 0..1, lasts: 1s..4s }
  - { kind: reorder, share: 10%..100%, count: 0..1, lasts: 1s..4s }

phases: { safety: 8s, settle: 5s, audit: 2s }
