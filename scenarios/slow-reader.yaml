# yaml-language-server: $schema=./scenario.schema.json

# A machine is busy with something else, swaps, or sits behind a slow line, and reads what others send to it a few
# kilobytes at a time. Nothing is lost and nothing breaks; it all only comes much later, and in order.
#
# What a system gets wrong: it keeps all that the machine has not read yet, and runs out of memory. Or it waits for the
# machine where two others would do. Or it answers, when it gets round to it, questions that nobody asks any more, before
# the ones that somebody does.
#
# What to look at: the latencies of operations while a machine reads slowly, and how soon it is up to date after that.
name: slow-reader
tags: [connections, machines, general]
story: >
  Machines read their connections so slowly that messages to them arrive seconds late. Operations must continue with
  the others, and late messages must do no harm.

cluster: { machines: 5, replication: 3, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 20
  keys: 3

faults:
  - { kind: slow-reader, bandwidth: 200B/s..5KB/s, count: 2..4, lasts: 500ms..3s }

phases: { safety: 12s, settle: 5s, audit: 3s }
