# yaml-language-server: $schema=./scenario.schema.json

# A load balancer closes what has been open for too long, a firewall loses its table, a proxy is restarted. Connections
# break while something is being sent, and whoever reads has half of a frame.
#
# What a system gets wrong: the half that is left stands before the first frame of the next connection, and nothing after
# it can be read. Or what was written and never arrived counts as sent. Or both sides connect again at the same time, each
# closes the connection of the other, and so on.
#
# What to look at: frames that were refused (there should be none), operations that end without an answer, and how often
# the same two machines connect.
name: reset-in-mid-frame
tags: [connections, network, core, general]
story: >
  Connections break in the middle of a message, again and again. Everything that was confirmed must be there, and a
  part of a message must never count as a whole one.

cluster: { machines: 5, replication: 3, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 20
  keys: 3

faults:
  - { kind: reset, share: 1%..30%, count: 2..4, lasts: 500ms..2s }
  - { kind: crash, count: 0..1, lasts: 200ms..1s }

phases: { safety: 10s, settle: 5s, audit: 3s }
