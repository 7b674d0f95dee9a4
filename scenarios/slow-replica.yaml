# yaml-language-server: $schema=./scenario.schema.json

# A disk is dying, a neighbour eats the processor, a network card negotiated the wrong speed: the machine is up
# and answers everything, but tens of times later than the others. Health checks that only ask "are you there"
# see nothing wrong. Most outages of large systems begin like this.
#
# What a system gets wrong: it waits for the slowest of its replicas, so one slow machine makes all of them slow
# and operations miss their deadline. It asks the slow one first and has no plan for when no answer comes. It
# gives up on a write, calls it failed, and the write arrives a second later, over a newer value.
#
# What to look at: operations that end at their deadline while two of three machines are fast, and writes that
# were reported as failed but are read afterwards. In the trace, find the message to or from the slow machine
# that was still on its way.
name: slow-replica
tags: [machines, core, general]
story: >
  One machine answers tens of times later than the others. The others are a majority and must not wait for it, and its
  late work must not undo newer changes.

network:
  latency: { kind: lognormal, median: 2ms, p99: 15ms }

workload:
  clients: 4
  operations: 25
  keys: 3

faults:
  - { kind: slow, factor: 20..200, count: 2..3, lasts: 1s..4s }

phases: { safety: 10s, settle: 5s, audit: 3s }
