# yaml-language-server: $schema=./scenario.schema.json

# Nodes are nearly full, so they drop tombstones long before the grace period ends. Some messages are delayed for longer than that
# takes.
#
# What a cache gets wrong: it stores a late write or repair after it has dropped the tombstone that would have rejected it.
#
# What to look at: when the old record was sent, and when its receiver dropped the tombstone.
name: late-writes-when-full
tags: [network, features]
story: >
  Full nodes drop tombstones early while older writes are still in flight. Deleted values must not come back.

weight: 15

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 3
  operations: 30
  keys: 3
  mix: { get: 4, set: 3, delete: 4 }
  gap: 20ms..45ms
  deadline: 400ms

faults:
  - { kind: jitter, share: 10%..25%, by: 100ms..600ms, at: 20ms, lasts: 1s }

timing: { expiryMs: 10ms, retryMs: 10ms }
thresholds: { recordsMax: 3 }
swarm: false
phases: { safety: 1100ms, quorum: 100ms, settle: 300ms, audit: 501ms }
