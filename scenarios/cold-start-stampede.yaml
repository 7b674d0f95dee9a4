# yaml-language-server: $schema=./scenario.schema.json

# The cluster comes back from maintenance, one machine after the other, each with empty memory, while all clients wait
# for the same few keys that everybody wants. As soon as a machine is up, it is asked for everything at once.
#
# What a system gets wrong: a machine that has just started says "I have nothing" to everybody who asks, and each of
# them goes and writes what it thinks should be there, over what the others still hold. The machine fetches the same
# key from its peers once for every client that asks. The peers that do remember get the whole load on top of what
# the newcomer fetches, and are given up as dead.
#
# What to look at: misses of keys that were written before and never deleted, in the first moments after a restart,
# and writes that win over newer ones because they were made in ignorance of them. Two keys, bursts in which all
# clients act within some ten milliseconds, and a network that is as busy as everybody else: messages are slow, and
# some get lost.
name: cold-start-stampede
tags: [load, general]
story: >
  All machines restart one by one with empty memory, while every client uses the same two keys. A restarted machine
  must not answer that there is no value.

network:
  latency: { kind: lognormal, median: 10ms, p99: 100ms }
  loss: 5%

workload:
  clients: 8
  operations: 16
  keys: 2
  mix: { get: 7, set: 3, delete: 0 }
  bursts: 90%

faults:
  - { kind: rolling-restart, count: 1, down: 100ms..500ms, lasts: 10s..12s }

budget: { forgetting: 1, catchUp: 2500ms }

phases: { safety: 12s, settle: 4s, audit: 3s }
