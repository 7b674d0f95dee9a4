# yaml-language-server: $schema=./scenario.schema.json

# For Node.js programs: machines are cut off or stand still for longer than a short timeout or lease, and connections fail.
#
# What a service gets wrong: it goes on as the leader or lock holder after the others have replaced it, or waits on a dead connection.
#
# What to look at: what a machine does during its absence, and first thing after it.
name: dense-partitions
tags: [network, connections, dense]
story: >
  Machines are cut off and pause for seconds, while connections and DNS fail. Nobody may act on what has become stale.

cluster: { machines: 3, replication: 3, durability: journal, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload: { clients: 4, operations: 18, keys: 2, bursts: 30% }

faults:
  - { kind: partition, shape: [halves, isolate-one, bridge, one-way], count: 1..4, lasts: 500ms..4s }
  - { kind: rolling-partition, period: 300ms..2s, count: 1, lasts: 3s..7s }
  - { kind: pause, count: 1..3, lasts: 500ms..3s }
  - { kind: aimed, effect: [stall, isolate, delay], count: 2..6, lasts: 2s..6s, between: 1s..8s }
  - { kind: loss, share: 5%..50%, count: 0..1, lasts: 200ms..2s }
  - { kind: reset, share: 1%..20%, count: 0..2, lasts: 200ms..2s }
  - { kind: accept-only, count: 0..2, lasts: 500ms..3s }
  - { kind: stale-dns, disk: kept, count: 0..1, lasts: 500ms..2s }
  - { kind: dns-failure, count: 0..1, lasts: 500ms..2s }
  - { kind: slow-dns, count: 0..1, lasts: 500ms..2s }
  - { kind: clock-jump, by: 10ms..60ms, count: 0..1, lasts: 300ms..3s }

budget: { clockSkew: 250ms }

phases: { safety: 8s, settle: 5s, audit: 2s }
