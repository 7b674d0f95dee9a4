# yaml-language-server: $schema=./scenario.schema.json

# Three nodes, as many as there are copies of each value, and two rollouts on one morning. Each node hands over what it has,
# ends, and starts again under its name with an empty memory. Meanwhile a load balancer and a port scan connect to the
# nodes' ports, and say nothing that a node understands.
#
# What a cache gets wrong: the others remember that they took over a node's values, and do not do it again when it leaves
# for the second time. Or each connection that leads to nothing takes a place, until there is none left for a node that starts.
#
# What to look at: how long each node needs to leave, and which callers a node still waits for when the run ends.
name: nodes-restart-in-turn
tags: [connections, members, features]
story: >
  Two rollouts follow each other in a cluster of three nodes, while strangers connect to their ports. Each node must be
  able to leave and to come back, and no value may be lost.

cluster: { machines: 3, replication: 3, transport: connections, discovery: true }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 4
  operations: 24
  keys: 5

changes:
  - { drain: [n3], at: 1s..3s }
  - { add: [n3] }
  - { drain: [n2] }
  - { add: [n2] }
  - { drain: [n3] }
  - { add: [n3] }
  - { drain: [n2] }
  - { add: [n2] }

faults:
  - { kind: port-probe, count: 0..3, lasts: 500ms..4s }
  - { kind: partition, shape: isolate-one, count: 0..2, lasts: 100ms..1s }
  - { kind: slow, factor: 10..100, count: 0..1, lasts: 200ms..1s }

thresholds: { callersNotLetIn: 8 }

phases: { safety: 13s, settle: 7s, audit: 3s }
