# yaml-language-server: $schema=./scenario.schema.json

# Clients count, add to a list, and swap values, all at the same moments, while messages are late or lost. So the answer to a change
# is often missing, and somebody else has gone on from it before its client asks again.
# Only the policy paxos makes such changes, so run it with `--policy paxos`.
#
# What a cache gets wrong: it makes a change again that has been made, or takes it for failed.
#
# What to look at: who first accepted the change that is there twice, and who then took it on.
name: any-order-updates
tags: [network, features]
story: >
  All clients change the same number and the same list, while messages are late or lost. Each change must be made once.

weight: 2

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 5
  operations: 13
  keys: 1
  mix: { change: 5, compareAndSet: 2, get: 2 }
  bursts: 50%
  gap: 10ms..40ms
  deadline: 400ms

faults:
  # Each majority has only one machine in common with the one before.
  - { kind: rolling-partition, period: 10ms..80ms, count: 0..1, lasts: 200ms..400ms }
  - { kind: loss, share: 5%..40%, count: 0..1, lasts: 400ms..800ms }
  - { kind: jitter, share: 20%..70%, by: 10ms..80ms, lasts: 400ms..600ms }

swarm: false
phases: { safety: 800ms, settle: 300ms, audit: 501ms }
# The other checks need more time than a run has.
invariants: [linearizable, increments, no-unhandled-rejection, no-contradiction]
