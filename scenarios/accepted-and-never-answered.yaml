# yaml-language-server: $schema=./scenario.schema.json

# The proxy in front of a machine has lost it, or the queue of its connections is full and nobody takes any. Whoever
# connects is accepted at once, by the operating system, and that is the last that it hears.
#
# What a system gets wrong: it takes a connection for a node, waits for a greeting without a limit, and connects to nobody
# else meanwhile. Or it counts the node as healthy, since it can be reached.
#
# What to look at: how long the machine is missed. It can call the others itself, so they should have it back soon.
name: accepted-and-never-answered
tags: [connections, network, general]
story: >
  Machines lose their connections, and whoever connects to them again is accepted but never gets an answer. The other
  machines must not wait for them, and must accept them again when they connect.

cluster: { machines: 5, replication: 3, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 20
  keys: 3

faults:
  - { kind: accept-only, count: 2..4, lasts: 500ms..4s }

phases: { safety: 12s, settle: 5s, audit: 3s }
