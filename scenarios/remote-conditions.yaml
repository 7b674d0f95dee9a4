# yaml-language-server: $schema=./scenario.schema.json

# Clients on five nodes take turns with conditional writes of one key. Two of the nodes are not replicas, so they do not see the
# writes of the others.
#
# What a cache gets wrong: it evaluates a condition against the last value that the coordinator saw.
#
# What to look at: the coordinator's previous operation on the key, and the writes of other nodes since then.
name: remote-conditions
tags: [network, features]
story: >
  Nodes that do not store a key change it conditionally. Each condition must be checked against the latest value.

weight: 15

cluster: { machines: 5, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 5
  operations: 16
  keys: 1
  mix: { get: 1, set: 3, delete: 3, touch: 3, compareAndSet: 3 }
  gap: 20ms..50ms
  bursts: 10%
  ttl: { lasts: 100ms..1s, share: 20% }
  deadline: 400ms

faults:
  - { kind: jitter, share: 10%..30%, by: 20ms..80ms, at: 50ms, lasts: 600ms }

swarm: false
phases: { safety: 700ms, quorum: 100ms, settle: 300ms, audit: 501ms }
