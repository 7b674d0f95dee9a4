# yaml-language-server: $schema=./scenario.schema.json

# The link between two racks breaks, and one machine has a foot in each: a router with two uplinks, a host in both
# subnets. It reaches everybody. No machine of one rack reaches any of the other, yet both believe that the cluster
# is one, for the machine in the middle says so.
#
# What a system gets wrong: it takes reachability for transitive. The machine in the middle sees everybody healthy and
# reports so; a failure detector that asks around believes it. Two majorities exist at once, one with each rack, and
# they share only the bridge: a quorum that does not count fixed replicas lets both acknowledge.
#
# What to look at: which replicas each acknowledged set reached, and whether the bridge was among them. Whatever two
# majorities agree on, they agree on through that one machine.
name: bridge
tags: [network, core, general]
story: >
  Two halves of the cluster cannot reach each other, but one machine reaches both. All operations that either half
  acknowledges must still fit into one order.

cluster: { machines: 5, replication: 3 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 23
  keys: 3
  mix: { get: 5, set: 5, delete: 1 }
  bursts: 50%

faults:
  - { kind: partition, shape: bridge, count: 2..4, lasts: 1s..3s }

phases: { safety: 11s, settle: 4s, audit: 3s }
