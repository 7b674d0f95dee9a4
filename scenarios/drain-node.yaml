# yaml-language-server: $schema=./scenario.schema.json

# A machine is to be switched off for good. It is told to leave first, and waits until others have what it holds;
# another one comes back to it in the same week, for the next machine.
#
# What a cache gets wrong: the machine is stopped as soon as the list says that it has gone, and what it alone had
# confirmed goes with it. Or it goes on confirming writes for whoever has not heard yet. Or the second change is
# decided on the list from before the first one, and two lists are in force at once.
#
# What to look at: that the machine refuses what belongs to an older epoch as soon as it knows of a newer one, what it
# still holds when it has left (nothing), and the keys whose owners changed twice.
name: drain-node
tags: [members, features]
story: >
  A machine leaves the cluster, and a second one soon after, while a new one joins. They must not leave before the
  others have stored everything that they confirmed.

cluster: { machines: 5, spares: 1, replication: 3, durability: journal }

network:
  latency: { kind: lognormal, median: 2ms, p99: 30ms }

workload:
  clients: 5
  operations: 24
  keys: 5
  bursts: 60%

changes:
  - { drain: [n2], at: 500ms..5s }
  - { add: [s1], drain: [n4], at: 3s..9s }

faults:
  - { kind: crash, disk: kept, count: 0..3, lasts: 200ms..2s }
  - { kind: partition, shape: [halves, isolate-one, random-split, bridge], count: 0..2, lasts: 300ms..2s }
  - { kind: loss, share: 5%..40%, count: 0..2, lasts: 300ms..2s }
  - { kind: pause, count: 0..2, lasts: 300ms..2s }
  - { kind: reorder, share: 10%..100%, count: 0..1, lasts: 300ms..2s }

budget: { forgetting: 1, catchUp: 2s }

phases: { safety: 14s, settle: 6s, audit: 3s }
