# yaml-language-server: $schema=./scenario.schema.json

# A measurement, not a search: nothing is wrong, and messages take a constant time. Most of an operation's time is its own waiting,
# for a value to expire or a loader to answer. Only paxos and multi-paxos offer every operation; a refusal counts as unavailable.
#
# What a cache gets wrong: a call waits for a timer or a retry although nothing was lost.
#
# What to look at: the operation that took longest, or that ran out of time.
name: api-time
tags: [calm, features]
story: >
  Clients use everything that the cache can do, on a healthy cluster with a fast network. Every operation must succeed, and soon.

network:
  latency: { kind: constant, delay: 1ms }

workload:
  {
    clients: 6,
    operations: 10,
    keys: 2,
    mix: { others: 3, several: 1 },
    begins: 500ms,
    gap: 300ms,
    bursts: 30%,
    deadline: 3s,
  }

detours: { share: 0% }

phases: { safety: 4s, settle: 2s, audit: 3200ms }

expect:
  - availability = 100% for paxos
  - availability = 100% for multi-paxos
  - write-ok-p99.9 <= 1500ms for abd
  - write-ok-p99.9 <= 1500ms for quorum
  - write-ok-p99.9 <= 1500ms for async-primary
  - write-ok-p99.9 <= 1500ms for paxos
  - write-ok-p99.9 <= 1500ms for multi-paxos
  - write-ok-p99.9 <= 1500ms for chain
