# yaml-language-server: $schema=./scenario.schema.json

# For a Node.js program that runs on several machines. The one that sends the most requests, which is usually the leader, is cut off
# from all but the clients. Many clients ask once or twice, so that some are never waiting while the others replace it. One clock runs
# up to 5 % fast or slow; `clockDriftPpm` in the machine file changes that.
#
# What a service gets wrong: it answers from its own state for longer than the others wait for it.
#
# What to look at: how long after the cut the old leader still answered, and when the new one first did.
name: replicas-leases
tags: [network, clocks, replicas]
story: >
  The busiest replica is cut off while many clients keep asking all of them, and a clock drifts. No answer may be stale.

cluster: { machines: 3, replication: 3, durability: journal, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload: { clients: 21, operations: 2, keys: 1, begins: 1400ms, gap: 400ms..1200ms, bursts: 0% }

faults:
  - {
      kind: aimed,
      target: busiest,
      effect: [isolate, clog],
      each: 1s..3s,
      count: 1,
      lasts: 2800ms,
      between: 1200ms..4s,
    }
  - { kind: clock-drift, ppm: 25000..50000, count: 1, lasts: 4s }

budget: { clockSkew: 250ms }

swarm: false

phases: { safety: 4s, settle: 5s, earlyAudit: 1s, audit: 2s }
