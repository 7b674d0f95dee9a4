# yaml-language-server: $schema=./scenario.schema.json

# Each seed is one simple case: one fault that the policy claims to survive hits the leader, a follower or a restarted node, at one
# moment. Some cases are short sequences of faults. Every node gets reads while a write is blocked, and again after the fault.
#
# What a cache gets wrong: it measures a lease with the wall clock, serves an uncommitted write, or never repeats a lost request.
#
# What to look at: the name of the case, and which node gave the wrong result.
name: protocol-cases
tags: [network, machines, protocol]
story: >
  One fault, or a short sequence of faults, hits one role. No node may return a wrong value, and the remaining nodes must keep serving.

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 2ms, p99: 8ms } }

disk: { sync: { kind: lognormal, median: 1ms, p99: 4ms } }

# The case sends its own reads and writes.
workload: { clients: 1, operations: 1, keys: 1, think: 0ms, mix: { get: 1 } }

faults:
  - { kind: term, simpleCases: true, count: 1 }

# A clock is set back or forward by this much.
budget: { clockSkew: 10s }

swarm: false
detours: { share: 0% }
phases: { safety: 5m, quorum: 100ms, settle: 100ms, audit: 1200ms }
