# yaml-language-server: $schema=./scenario.schema.json

# Values expire by monotonic clocks, and one node's messages take a large part of a TTL. Reads are frequent, so many of them are
# close to an expiry.
#
# What a cache gets wrong: it adds a message's delay to the remaining TTL, or compares the clocks of two nodes.
#
# What to look at: how the expired value reached the node that served it, and how long that took.
name: slow-expiries
tags: [network, clocks, features]
story: >
  TTLs are not much longer than the delay of one slow node. No replica may serve a value after it has expired.

weight: 15

cluster: { machines: 3, replication: 3, ttlMode: relative }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 6
  operations: 22
  keys: 3
  mix: { get: 5, set: 1 }
  bursts: 20%
  gap: 80ms..120ms
  ttl: { lasts: 150ms..300ms }
  deadline: 400ms

faults:
  - { kind: slow, factor: 60..150, at: 100ms, lasts: 2300ms }

swarm: false
phases: { safety: 2400ms, quorum: 100ms, settle: 300ms, audit: 501ms }
