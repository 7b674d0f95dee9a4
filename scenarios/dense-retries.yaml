# yaml-language-server: $schema=./scenario.schema.json

# For Node.js programs: a fault hits the same step every time, so retries meet it too. A single fault is over before the system has
# used up its attempts, and recovery is then too short to be hit.
#
# What a service gets wrong: it mishandles the last failed attempt, or takes the answer to an earlier attempt for that of the current one.
#
# What to look at: which of the hits remain after shrinking.
name: dense-retries
tags: [network, machines, dense]
story: >
  Some kinds of messages are always lost or late for seconds, and machines crash at the same step again and again. Retries must be safe.

cluster: { machines: 3, replication: 3, durability: journal, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

# Clients stop before the faults do, so that no later write repairs the damage before the final reads.
workload: { clients: 4, operations: 14, keys: 2, bursts: 40%, gap: 300ms..550ms }

faults:
  - { kind: aimed, target: internal, persists: true, effect: [lose, delay], count: 1..4, lasts: 3s..8s }
  - { kind: aimed, persists: true, effect: [crash, pause, isolate], count: 0..3, lasts: 1s..4s }
  - { kind: aimed, target: rare, effect: stall, count: 0..3, lasts: 3s..6s, between: 1s..8s }
  - { kind: aimed, effect: crash, count: 0..6, lasts: 300ms..1s }
  - { kind: partition, shape: [bridge, one-way], count: 0..1, lasts: 2s..8s }

swarm: false

phases: { safety: 8s, settle: 5s, audit: 2s }
