# yaml-language-server: $schema=./scenario.schema.json

# All nodes of a cluster start at once with empty memories, while some links are slow and now this machine is cut off and now
# that one. Clients are there from the first moment on.
#
# What a system gets wrong: a node does not know whether it is new or has forgotten what it held, and asks the others. Until all
# have answered it confirms writes already, and throws them away with everything else when it hears that it is new. Each key
# has one copy here, so that nobody else still has them.
#
# What to look at: what each node holds when the last answer to its first questions arrives.
name: slow-start
tags: [machines, network, general]
story: >
  A cluster starts while some links are slow and machines are cut off, and clients use it from the beginning.
  Everything that a node has confirmed must stay, even when it learns of an earlier life.

cluster: { machines: 5, replication: 1 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 10ms }

workload:
  clients: 5
  operations: 22
  keys: 4
  mix: { get: 6, set: 4 }
  gap: 5ms..40ms

faults:
  - { kind: slow-link, factor: 20..100, count: 4..10, lasts: 100ms..1s }
  - { kind: partition, shape: [isolate-one, halves], count: 1..3, lasts: 50ms..300ms }

phases: { safety: 1s, settle: 2s, audit: 2s }
