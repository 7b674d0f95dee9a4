# yaml-language-server: $schema=./scenario.schema.json

# The clocks of some machines are behind, and these machines own few of the keys that their clients write. So they hear of the writes of
# others only when owners tell them that they hold something newer. Messages are lost, so owners hold different versions.
#
# What a cache gets wrong: a write goes out again under a version that is above what one owner has told, and below what another one
# has. It is confirmed, and lost.
#
# What to look at: the versions of the write, and what its owners held when it began.
name: writers-behind
tags: [clocks, network, features]
story: >
  The clocks of some machines are behind while all clients write the same few keys. A write that was confirmed must not be lost.

cluster: { machines: 6, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 6
  operations: 20
  keys: 2
  mix: { get: 1, set: 9 }
  bursts: 0%
  gap: 10ms..40ms
  deadline: 300ms

faults:
  - { kind: clock-offset, by: 50ms..100ms, count: 2..3 }
  - { kind: loss, share: 10%..50%, count: 1..2, lasts: 300ms..800ms }

budget: { forgetting: 1, catchUp: 100ms, clockSkew: 250ms }
swarm: false
phases: { safety: 1s, quorum: 100ms..500ms, settle: 700ms, audit: 401ms }
# The other checks need more time than a run has.
invariants: [linearizable, regular, no-contradiction, operations-end, no-unhandled-rejection]
