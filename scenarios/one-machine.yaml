# yaml-language-server: $schema=./scenario.schema.json

# As in `whole-interface`, but the cluster is a single machine. A node that is alone answers much by itself, in other ways than one
# that asks others.
#
# What a cache gets wrong: it looks a key up under another name when it asks nobody.
#
# What to look at: the message of the operation that got a wrong answer. It names the steps before.
name: one-machine
tags: [calm, features]
story: >
  Clients use everything that the cache can do, on a single machine. Every answer must be right.

worlds: small
weight: 3

cluster: { machines: 1, replication: 1 }

network:
  latency: { kind: uniform, min: 100us, max: 2ms }

workload:
  clients: 6
  operations: 16
  keys: 4
  mix: { get: 1, set: 1, touch: 1, others: 20 }
  bursts: 30%
  gap: 10ms..100ms
  deadline: 3s
  ttl: { lasts: 50ms..3s, share: 30% }

phases: { safety: 6s, settle: 4s, audit: 3500ms }
