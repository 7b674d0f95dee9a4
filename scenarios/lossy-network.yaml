# yaml-language-server: $schema=./scenario.schema.json

# A saturated link drops packets, a flapping route delivers some of them twice, and two paths of different
# length let later ones overtake earlier ones. No link is ever down, and every machine is up; it is only that
# no single message can be relied upon.
#
# What a system gets wrong: it waits for all replies, and one lost reply hangs the operation. It sends again, and
# the copy that arrives late undoes a newer write, or brings a deleted key back. It relies on one message
# arriving before the next and applies them in the wrong order. It takes a single lost message as the death of
# a machine and stops using it.
#
# What to look at: operations that end at their deadline although a majority could be reached, and, in the
# trace, the same message arriving twice or after its successor just before the wrong value shows up.
name: lossy-network
tags: [network, core, general]
story: >
  Messages are lost, arrive twice and overtake each other, in waves. Most of them arrive, so operations must succeed
  and keep their order.

network:
  latency: { kind: exponential, min: 1ms, mean: 4ms }
  loss: 1%
  duplicate: 1%
  reorder: 5%

workload:
  clients: 4
  operations: 25
  keys: 3

faults:
  - { kind: loss, share: 5%..35%, count: 1..3, lasts: 500ms..3s }
  - { kind: duplicate, share: 10%..60%, count: 1..2, lasts: 500ms..3s }
  - { kind: reorder, share: 10%..80%, count: 1..2, lasts: 500ms..3s }

phases: { safety: 10s, settle: 5s, audit: 3s }
