# yaml-language-server: $schema=./scenario.schema.json

# A cluster that lives for months, in a few seconds: each rollout replaces nodes by others with new names, a node is taken out
# and comes back, and one day a machine is lost for good, just when a new node joins.
#
# What a cache gets wrong: what it remembers of nodes that are gone, and never forgets. It pings them for ever, or waits for
# them: a change of members needs the one that is lost, and blocks all later ones. Or a node leaves for the second time,
# and the others believe that they have its values already.
#
# What to look at: which nodes each one still knows when the run ends, and how long each node needs to leave.
name: nodes-come-and-go
tags: [connections, members, features]
story: >
  Nodes of a cluster are replaced by others, leave and come back, and one is lost for good while another one joins. The
  cluster must forget those that are gone, and never wait for them.

cluster:
  { machines: 5, spares: 2, replication: 3, durability: journal, transport: connections, discovery: true }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 3
  operations: 28
  keys: 4

changes:
  - { drain: [n5], add: [s1], at: 2s..4s }
  - { add: [n5], at: 4s..6s }
  - { drain: [n5], at: 6s..8s }
  - { add: [s2], at: 8s..10s }
  - { remove: [n4], meanwhile: 0ms..400ms }

faults:
  - { kind: partition, shape: [isolate-one, random-split], count: 0..2, lasts: 200ms..1s, between: 2s..8s }
  - { kind: crash, disk: kept, count: 0..8, lasts: 50ms..1500ms, between: 2s..9s }
  # A container keeps its name and loses its folder. It has caught up before n4 is lost, or two owners of a key would be.
  - { kind: crash, disk: lost, count: 0..1, lasts: 50ms..1500ms, between: 2s..7s }
  - { kind: slow, factor: 10..100, count: 0..1, lasts: 500ms..2s, between: 2s..8s }

# Room is always short, so deleted records are forgotten within seconds, and nobody waits for a node that is gone.
timing: { expiryMs: 20ms, repairMs: 100ms }
thresholds: { journalBytesPerPart: 100, shortPercent: 400 }

phases: { safety: 12s, settle: 8s, audit: 3s }
