# yaml-language-server: $schema=./scenario.schema.json

# An exception that nobody thought of ends a thread that nobody watches: the one that clears away what has expired,
# pings the others, counts, or makes replicas equal. The service answers every request as before, so nobody notices
# for weeks, until the memory is full or the replicas have drifted apart.
#
# What a cache gets wrong: it has no supervision, and the work is never done again. Or it restarts the work at once,
# again and again, and is busy with nothing else. Or the restarted work begins with the half-finished state of its
# former life: a lock that is never given back, a round that is never concluded.
#
# What to look at: "cache.background.failure" and "cache.background.restarted" in the journal, and how the waits
# between them grow when a process fails again. Messages get lost and a machine or two restart empty, so that there
# is something to repair: when that process fails, the machine catches up later, but it must, before the next one
# forgets.
name: background-process-killed
tags: [machines, features]
story: >
  Background processes fail with errors on changing machines, without any effect on clients. They must be started
  again, and their work must be complete in the end.

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }
  loss: 2%

workload:
  clients: 4
  operations: 24
  keys: 4

faults:
  - { kind: kill-process, count: 2..4, lasts: 1s..2s }
  - { kind: kill-process, process: repair, count: 1..3, lasts: 1s..2s }
  - { kind: crash, count: 1..3, lasts: 200ms..1s }

phases: { safety: 12s, settle: 8s, audit: 3s }
