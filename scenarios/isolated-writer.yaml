# yaml-language-server: $schema=./scenario.schema.json

# One machine loses its network but not its power. Clients that are connected to it do not notice: they keep
# writing there, and it keeps answering. It happens to the machine behind the one broken switch port, and to
# every machine whose overlay network restarts.
#
# What a system gets wrong: the machine is healthy in its own eyes. If it drops unreachable peers from the count,
# a quorum of what is left is itself alone, and it acknowledges writes that nobody else has. If it stores a
# write before asking the others, its own clients read the value of a write that failed. When it comes back, its
# older values may win over newer ones, or its deleted keys may rise again.
#
# What to look at: sets that end `ok` on the isolated machine while it is cut off, sets that end `fail` there
# and are read later, and reads elsewhere after the heal. The three outages have windows of their own, so there
# is never more than one machine cut off: a correct cache always has a majority elsewhere.
name: isolated-writer
tags: [network, general]
story: >
  One machine is cut off from the others while its own clients keep writing to it. It must not acknowledge a write
  that no other machine has, nor return the value of a failed one.

network:
  latency: { kind: lognormal, median: 2ms, p99: 15ms }

workload:
  clients: 5
  operations: 24
  keys: 2
  mix: { get: 5, set: 6, delete: 1 }

faults:
  - { kind: partition, shape: isolate-one, count: 1, lasts: 1s..2500ms, between: 500ms..3500ms }
  - { kind: partition, shape: isolate-one, count: 1, lasts: 1s..2500ms, between: 4s..7s }
  - { kind: partition, shape: isolate-one, count: 1, lasts: 1s..2500ms, between: 7500ms..10500ms }

phases: { safety: 11s, settle: 5s, audit: 3s }
