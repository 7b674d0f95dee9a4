# yaml-language-server: $schema=./scenario.schema.json

# For a Node.js program that runs on several machines. One of them stands still for longer than a lease, at a request that breaks its
# routine, while the others go on: the answer is stale when it is read, or the request when it arrives. In half of the runs,
# connections break for several seconds. One clock runs up to 5 % fast or slow; `clockDriftPpm` in the machine file changes that.
#
# What a service gets wrong: it trusts a lock or a lease that has run out, or gives up work that has stalled more than once.
#
# What to look at: what the machine checked before it was held up, and what it did afterwards.
name: replicas-stalls
tags: [network, machines, clocks, replicas]
story: >
  A replica stalls or is cut off for seconds between a check and what follows from it, and a clock drifts. It must notice that it was replaced.

cluster: { machines: 3, replication: 3, durability: journal, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload: { clients: 6, operations: 15, keys: 1, begins: 500ms, gap: 500ms..800ms, bursts: 0% }

faults:
  # Two in three are pauses.
  - {
      kind: aimed,
      target: request,
      effect: [pause, pause, stall],
      share: 40%..90%,
      each: 1600ms..2600ms,
      count: 1,
      lasts: 12s,
      between: 500ms..12500ms,
    }
  - {
      kind: aimed,
      target: unusual,
      effect: [isolate, clog, clog-out],
      share: 1%..4%,
      each: 700ms..2500ms,
      count: 0..1,
      lasts: 12s,
      between: 500ms..12500ms,
    }
  - { kind: reset, share: 15%..30%, count: 0..1, lasts: 4s..5500ms, between: 1s..12500ms }
  - { kind: clock-drift, ppm: 10000..50000, count: 1, lasts: 4900ms }

budget: { clockSkew: 250ms }

swarm: false

weight: 2

phases: { safety: 12500ms, settle: 5s, earlyAudit: 1s, audit: 2s }
