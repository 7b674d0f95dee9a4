# yaml-language-server: $schema=./scenario.schema.json

# A switch dies, a firewall rule goes out to half of the fleet, a cable is pulled: for a second or two some
# machines cannot reach the others, and nobody is told. Every machine runs on, and so do the clients on both
# sides. Then the network heals.
#
# What a system gets wrong: each side counts a quorum among the machines that it can see and acknowledges writes;
# after the heal both sides are right and one loses. Or a side that cannot reach the replicas of a key reports
# "no such key" where it should say "I do not know". Or the sides never compare what they hold, and the replicas
# differ for ever.
#
# What to look at: writes acknowledged on both sides while the partition lasts, the first reads after it heals,
# and whether all replicas of a key hold the same record at the end. With five machines and three replicas, some
# keys have their majority on the smaller side.
name: partition-heal
tags: [network, core, general]
story: >
  The network splits for a second or two, clients use both sides, and then it heals. Nothing that was acknowledged may
  be lost or change order, and the replicas must agree in the end.

cluster: { machines: 5, replication: 3 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 20
  keys: 3

faults:
  - kind: partition
    shape: [halves, isolate-one, one-way]
    count: 2..4
    lasts: 500ms..2500ms

phases: { safety: 10s, settle: 5s, audit: 3s }
