# yaml-language-server: $schema=./scenario.schema.json

# A container is killed for using too much memory, or redeployed, and starts again a second later: same name,
# same address, empty memory. Requests that it was serving get no answer; the clients move to another machine.
#
# What a system gets wrong: the restarted machine answers at once, and its honest "I have nothing" counts as a
# vote. A write that two of three machines had acknowledged is then held by one, and the two that forgot
# outvote it. Two such restarts, one after the other, and the value is gone although no two machines were ever
# down together. Clients whose connection broke do not know whether their write happened; a cache that calls it
# a failure is caught when the value appears after all.
#
# What to look at: the reads that follow a restart, the machine's incarnation number in the trace, and how long
# it takes until it votes again. The budget below keeps it fair: one machine may have forgotten at a time, and
# the next crash waits until the last one has had two seconds to catch up.
name: crash-restart
tags: [machines, core, general]
story: >
  Machines crash between two instructions and restart a moment later with empty memory, one after the other.
  Everything that was acknowledged must survive, because a majority always keeps its memory.

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 4
  operations: 28
  keys: 4
  bursts: 60%

faults:
  - { kind: crash, count: 3..6, lasts: 200ms..2s }

budget: { forgetting: 1, catchUp: 2s }

phases: { safety: 14s, settle: 5s, audit: 3s }
