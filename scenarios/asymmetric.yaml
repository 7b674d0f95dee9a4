# yaml-language-server: $schema=./scenario.schema.json

# A firewall rule has its two sides mixed up; a route exists one way only; a network card receives and no longer
# sends. One machine hears everything and nobody hears it. Elsewhere a single direction between two machines has
# become a hundred times slower than the way back.
#
# What a system gets wrong: requests arrive, answers do not. A machine does what it is asked and its confirmation is
# lost, so the write is there and its coordinator says it failed. Pings that leave in silence mark healthy machines
# unhealthy, and pings that arrive mark a machine healthy whose answers never come.
#
# What to look at: sets that ended `fail` or `indeterminate` and were seen later. A write that nobody confirmed may
# still have happened; who says otherwise is wrong.
name: asymmetric
tags: [network, core, general]
story: >
  Messages are lost or very slow in one direction only. A write whose confirmation is lost has happened all the same.

cluster: { machines: 5, replication: 3 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 23
  keys: 3
  mix: { get: 5, set: 5, delete: 1 }
  bursts: 50%

faults:
  - { kind: partition, shape: one-way, count: 1..3, lasts: 1s..3s }
  - { kind: slow-link, factor: 20..300, count: 1..4, lasts: 1s..4s }

phases: { safety: 11s, settle: 4s, audit: 3s }
