# yaml-language-server: $schema=./scenario.schema.json

# A node keeps copies of values that other nodes own, and reads them again without asking. It relies on being told when they
# change. Here links are cut for less time than a copy may be outdated, so nobody notices the cut by the silence. Some
# values live for a moment only, and others replace them under the same key.
#
# What a cache gets wrong: an invalidation was lost, and the node goes on reading the old value. A copy is kept for as long as
# the one before it might have been. A copy outlives its value, since the clock of its owner is behind.
#
# What to look at: when the node last heard of each owner before the wrong read, and which owners were cut off or down.
name: near-copies
tags: [network, clocks, features]
story: >
  Nodes read copies of what others own, and links between them break for moments. No copy may outlive its value, or be served
  for long after another value has replaced it.

cluster: { machines: 4, replication: 3 }

network: { latency: { kind: lognormal, median: 2ms, p99: 12ms } }

workload:
  clients: 12
  operations: 11
  keys: 2
  mix: { get: 1, set: 2, delete: 0.3, near: 14 }
  ttl: { lasts: 20ms..300ms, share: 40% }
  gap: 5ms..120ms
  bursts: 0%

faults:
  - { kind: partition, shape: [isolate-one, one-way], count: 2..6, lasts: 20ms..150ms }
  - { kind: loss, share: 10%..60%, count: 0..2, lasts: 50ms..300ms }
  # An owner's word counts from when it was asked for, however late the answer is.
  - { kind: slow-link, factor: 5..40, count: 0..3, lasts: 50ms..400ms }
  - { kind: crash, count: 0..1, lasts: 100ms..500ms }
  - { kind: clock-jump, by: 5ms..40ms, count: 0..2, lasts: 50ms..500ms }

budget: { clockSkew: 40ms, catchUp: 500ms }

phases: { safety: 1s, settle: 2500ms, audit: 1500ms }
