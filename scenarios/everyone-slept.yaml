# yaml-language-server: $schema=./scenario.schema.json

# All machines lose power at once, and it is off for longer than deleted values are remembered; or all stand still, as
# virtual machines do whose host is suspended over a weekend. Then everybody goes on. The clock says that everybody was
# away for too long, and that everything that was deleted may be forgotten.
#
# What a cache gets wrong: each machine that was away too long empties itself, to be on the safe side, and waits for
# somebody who was not away; there is nobody. Or each drops its tombstones when it starts, before those who had missed
# the deletes have heard of them.
#
# What to look at: the first reads after the long pause, of keys that were written or deleted just before it.
name: everyone-slept
tags: [machines, disks, features]
story: >
  All machines lose power or are paused for longer than they remember deletions, and then continue. Nothing that was
  acknowledged is lost, and nothing that was deleted comes back.

cluster: { durability: journal }

network:
  latency: { kind: lognormal, median: 2ms, p99: 10ms }

workload:
  clients: 4
  operations: 22
  keys: 5
  mix: { get: 5, set: 4, delete: 2 }
  ttl: { lasts: 300ms..30s, share: 30% }

faults:
  - { kind: power-loss, count: 1..2, lasts: 5s..8s }
  - { kind: partition, shape: [isolate-one], count: 1..3, lasts: 200ms..1s }

timing: { graceMs: 4s, expiryMs: 200ms, repairMs: 500ms }
phases: { safety: 20s, settle: 6s, audit: 3s }
