# yaml-language-server: $schema=./scenario.schema.json

# A node restarts several times within one round trip. It keeps its disk, so it sends new requests at once, with request numbers
# that it has used before.
#
# What a cache gets wrong: it accepts a response that was meant for an earlier incarnation, or reuses a version after a restart.
#
# What to look at: which incarnation sent the request that the response belongs to.
name: late-responses
tags: [network, machines, features]
story: >
  Responses arrive after the node that requested them has restarted. They must not count for its new requests.

weight: 15

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 9
  operations: 14
  keys: 4
  mix: { get: 6, set: 4 }
  gap: 20ms..50ms
  bursts: 20%
  deadline: 400ms

faults:
  - { kind: jitter, share: 50%..80%, by: 20ms..80ms, at: 50ms, lasts: 600ms }
  - { kind: crash-loop, disk: kept, count: 1..2, lasts: 400ms..600ms, up: 30ms..60ms, down: 1ms..3ms }

swarm: false
phases: { safety: 700ms, quorum: 100ms, settle: 300ms, audit: 501ms }
