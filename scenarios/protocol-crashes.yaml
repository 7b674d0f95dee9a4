# yaml-language-server: $schema=./scenario.schema.json

# The sender or the receiver of each kind of message loses power, or all nodes do, while disks are slow. Restarts are quick, so later
# crashes hit the recovery from earlier ones.
#
# What a cache gets wrong: it replies before its disk has synced, or keeps a vote or a request number only in memory.
#
# What to look at: the last message and the last sync of the node that crashed.
name: protocol-crashes
tags: [machines, disks, protocol]
story: >
  Nodes crash right after each kind of message, and restart at once. What was acknowledged must survive.

weight: 35

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 2ms, p99: 12ms } }

disk: { sync: { kind: lognormal, median: 8ms, p99: 80ms } }

workload:
  clients: 4
  operations: 16
  keys: 3
  think: 0ms..40ms
  mix: { get: 9, set: 8, delete: 1, compareAndSet: 1 }

faults:
  - {
      kind: aimed,
      target: result,
      effect: power-cut,
      on: [replicas, replicas, busiest],
      share: 6%..20%,
      each: 1ms..20ms,
      count: 1..2,
      lasts: 3s,
    }
  - {
      kind: aimed,
      target: each,
      effect: power-cut,
      on: [self, self, receiver],
      each: 1ms..100ms,
      count: 1..4,
      lasts: 800ms,
      between: 0s..2s,
    }
  - {
      kind: aimed,
      target: any,
      persists: true,
      effect: [delay, lose],
      each: 30ms..400ms,
      count: 0..3,
      lasts: 200ms..800ms,
      between: 0s..2s,
    }
  - { kind: slow-disk, factor: 3..15, count: 0..1, lasts: 500ms..2s }
  - { kind: sync-failure, share: 20%..100%, count: 0..1, lasts: 20ms..200ms }
  - { kind: crash, disk: lost, count: 0..1, lasts: 2ms..100ms, between: 100ms..1500ms }
  - { kind: jitter, share: 10%..40%, by: 10ms..150ms, count: 0..1, lasts: 1s..3s }

swarm: false
phases: { safety: 3s, quorum: 100ms, settle: 1200ms, audit: 1200ms }
