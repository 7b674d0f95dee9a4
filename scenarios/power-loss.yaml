# yaml-language-server: $schema=./scenario.schema.json

# The data centre loses power, or somebody updates the hypervisor under all three machines at once. Every machine
# stops at the same instant, whatever it was doing, and a moment later all of them start again, with their disks:
# what was synced is there, what was not is gone, or half of it is. No majority remembers anything but what is
# written down.
#
# What a system gets wrong: it confirms a write when it is in memory, or handed to the operating system, and syncs
# a moment later; the sync is for the next second's crash, and this one came first. Or one replica syncs and
# confirms, the coordinator counts two others that only meant to, and the value is gone on a majority. Or a
# restarted machine waits for somebody who remembers more than it does, and all of them wait for ever.
#
# What to look at: the writes that were acknowledged in the last milliseconds before the power went, and which
# machines had them on disk by then (`has ... bytes safe` in the event log). And the first reads afterwards: all
# three machines must vote at once, since nobody else is left to ask. A sync takes longer here than a message, so
# that there is something to lose.
name: power-loss
tags: [machines, disks, core, general]
story: >
  All machines lose power at the same moment, again and again, and restart with what they had synced to disk.
  Everything that was acknowledged must be on the disks of a majority.

cluster: { durability: journal }

network:
  latency: { kind: lognormal, median: 1ms, p99: 5ms }

disk:
  sync: { kind: lognormal, median: 8ms, p99: 60ms }

workload:
  clients: 6
  operations: 20
  keys: 2
  mix: { get: 4, set: 5, delete: 1 }
  bursts: 80%

faults:
  - { kind: power-loss, count: 4..7, lasts: 50ms..500ms }

phases: { safety: 10s, settle: 5s, audit: 3s }
