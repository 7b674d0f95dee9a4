# yaml-language-server: $schema=./scenario.schema.json

# Keys are loaded, expire, and are forgotten, again and again: the grace for which machines remember what has ended is four
# seconds here instead of an hour. Machines forget together, but not at the same moment, and some of them do not hear that
# they may.
#
# What a cache gets wrong: whoever finds nothing at two of three machines loads a value, as the first ever of its key. The
# third one still remembers that an earlier one was deleted, takes that for the newer news, and tells everybody.
#
# What to look at: values that were loaded and are gone before their time (`linearizable`,
# `acknowledged-writes-survive`). In the event log, `forget` says that all have held what is over.
name: loads-forgotten
tags: [load, machines, features]
story: >
  Keys are loaded, expire and are removed, again and again, while some machine misses the removal. Values that are
  loaded later must stay.

cluster: { machines: 4, replication: 3 }

network:
  latency: { kind: lognormal, median: 4ms, p99: 25ms }
  loss: 10%

workload:
  clients: 4
  operations: 25
  keys: 12
  mix: { get: 4, set: 1, delete: 2, touch: 1, getOrLoad: 5 }
  ttl: { lasts: 50ms..1s }
  loads: 1ms..50ms

faults:
  - { kind: partition, count: 0..2, lasts: 1s..4s }
  - { kind: pause, count: 0..1, lasts: 1s..3s }
  - { kind: crash, count: 0..1, lasts: 200ms..1s }

timing: { graceMs: 4s, expiryMs: 100ms, repairMs: 3s }
phases: { safety: 20s, settle: 6s, audit: 2s }
