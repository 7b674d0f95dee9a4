# yaml-language-server: $schema=./scenario.schema.json

# Clients use everything that the cache offers, and nothing is wrong. So each answer can be judged. Limits and periods of the cache
# are small.
#
# What a cache gets wrong: two things that work alone do not work together, such as a tag and a stale value.
#
# What to look at: the message of the operation that got a wrong answer. It names the steps before.
name: whole-interface
tags: [calm, features]
story: >
  Clients use everything that the cache can do, on healthy machines. Every answer must be right.

worlds: small
weight: 3

cluster: { machines: 3, replication: 2 }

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
