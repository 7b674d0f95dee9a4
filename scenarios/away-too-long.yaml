# yaml-language-server: $schema=./scenario.schema.json

# A machine is cut off or stands still, and comes back when the cluster has long forgotten what it has missed. Values
# were deleted meanwhile, or replaced by others that have expired since, and what is left of them (a tombstone, an
# expired value) is kept only for a while: the grace, which here is four seconds instead of an hour.
#
# What a cache gets wrong: it forgets a delete when its grace is over. Then the machine comes back, still holds the
# value, and the next read or repair spreads it again. (Everybody who has run a store with tombstones knows the rule
# that a machine must not be away for longer than their grace, and somebody who has not followed it.)
#
# What to look at: deletes that a machine has missed, and what it answers when it is back. In the event log, `settle`
# asks an owner to hold what is about to be forgotten, `forget` says that all have held it.
name: away-too-long
tags: [partitions, machines, features]
story: >
  Machines are cut off or paused for longer than the others remember deletions, and then return. Values that were
  deleted meanwhile must not come back with them.

cluster: { machines: 4, replication: 3 }

network:
  latency: { kind: lognormal, median: 4ms, p99: 25ms }

workload:
  clients: 4
  operations: 28
  keys: 6
  mix: { get: 6, set: 3, delete: 3 }
  ttl: { lasts: 300ms..30s, share: 40% }

faults:
  - { kind: partition, shape: [isolate-one], count: 1..2, lasts: 7s..11s }
  - { kind: pause, count: 0..1, lasts: 6s..9s }

timing: { graceMs: 4s, expiryMs: 200ms, repairMs: 500ms }
phases: { safety: 18s, settle: 9s, audit: 3s }
