# yaml-language-server: $schema=./scenario.schema.json

# For a Node.js program whose replicas elect a leader. Each seed is four simple cases in a row, because starting the programs costs
# as much as a case. In each, one fault hits the leader, a follower or a restarted replica at one moment, and every replica gets reads.
#
# What a service gets wrong: it measures a lease with the wall clock, or serves a write that is not committed.
#
# What to look at: the name of the case, and which replica gave the wrong result.
name: leaders-cases
tags: [network, machines, clocks, leaders]
story: >
  One fault at a time hits one role at one moment. No replica may return a wrong value, and the remaining replicas must keep serving.

weight: 3

cluster: { machines: 3, replication: 3, durability: journal, transport: connections }

network: { latency: { kind: lognormal, median: 2ms, p99: 8ms } }

disk: { sync: { kind: lognormal, median: 1ms, p99: 4ms } }

# The cases send their own reads and writes.
workload: { clients: 1, operations: 0, keys: 1 }

faults:
  - { kind: term, simpleCases: true, count: 4 }

# A wall clock is set back or forward by this much.
budget: { clockSkew: 10s }

swarm: false
phases: { safety: 5m, quorum: 100ms, settle: 200ms, audit: 1200ms }
