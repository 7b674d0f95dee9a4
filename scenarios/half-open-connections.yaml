# yaml-language-server: $schema=./scenario.schema.json

# The power supply of a server fails, a virtual machine is destroyed with its host. Nobody closes its connections, so
# its peers keep theirs: they can write to them, and nothing comes back. When the machine is up again, it has never
# heard of them, and says so to whoever uses one.
#
# What a system gets wrong: it takes a connection that is open for a node that is there, and sends to it for as long as
# the operating system tries, a quarter of an hour. Or it refuses the node that is back, since there is a connection to
# it already. Or it takes what was written for what was received.
#
# What to look at: how long clients are refused after the machine is gone and after it is back, and whether each of its
# peers has a connection to its new incarnation.
name: half-open-connections
tags: [connections, machines, core, general]
story: >
  Machines lose power and restart with empty memory, while their peers keep connections that are open on one side
  only. No operation may wait for them, and they must be accepted again at once.

cluster: { machines: 5, replication: 3, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 20
  keys: 3

faults:
  - { kind: half-open, count: 2..4, lasts: 100ms..2s }
  - { kind: partition, shape: [isolate-one, one-way], count: 0..1, lasts: 500ms..2s }

phases: { safety: 12s, settle: 5s, audit: 3s }
