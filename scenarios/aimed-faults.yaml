# yaml-language-server: $schema=./scenario.schema.json

# For Node.js programs. The first second has no faults, and shows which kinds of calls, syncs and log lines there are. Then faults
# hit single steps: a request or its answer is lost or late, or a machine crashes, pauses or is cut off right after one. Some overlap,
# so that one hits the recovery from another. Other systems meet only the crash and the partition.
#
# What a service gets wrong: it takes two steps where one would be safe, such as a read of the database and a write to the cache, and
# something comes between them.
#
# What to look at: shrink the plan, and its faults name the steps that they hit. `run --full` lists what was tried.
name: aimed-faults
tags: [machines, dense]
story: >
  Faults hit single calls, syncs and log lines of programs, the rare ones as often as the frequent ones. Nothing may be lost or
  done twice, wherever an operation is interrupted.

cluster: { machines: 3, replication: 3, durability: journal }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 4
  operations: 18
  keys: 2
  bursts: 40%

faults:
  - { kind: aimed, target: each, count: 8, lasts: 1s..4s, between: 1s..8s }
  - { kind: aimed, target: internal, effect: [delay, stall], count: 0..3, lasts: 3s..6s, between: 1s..8s }
  - { kind: aimed, count: 0..4, lasts: 1s..3s, between: 1s..8s }
  - { kind: crash, disk: kept, count: 0..1, lasts: 100ms..1s, between: 1s..8s }
  - { kind: partition, shape: isolate-one, count: 0..1, lasts: 300ms..1s, between: 1s..8s }

swarm: false

phases: { safety: 8s, settle: 5s, audit: 2s }
