# yaml-language-server: $schema=./scenario.schema.json

# One article goes viral, one flag guards every request, one counter shows on the front page: a single key gets
# nearly everything, from every machine, at the same moments. A few messages are lost in the crush, and now and
# then a machine is slower than its neighbours.
#
# What a system gets wrong: operations that never met in a test now overlap all the time. Two sets take turns to be
# the last on different machines; a get that fetched an old value comes home after a newer set and overwrites it in
# the local copy; a delete is undone by a fill that was already on its way; a coordinator gives two concurrent
# sets the same version.
#
# What to look at: the operations of one burst, which overlap pairwise. Order them by what the gets saw: the
# certificate names the few that fit in no order.
name: hot-key
tags: [load, general]
story: >
  Every client reads and writes the same key at the same moments, while a few messages are lost. All answers must fit
  into one order of operations.

cluster: { machines: 5, replication: 3 }

network:
  latency: { kind: lognormal, median: 3ms, p99: 30ms }

workload:
  clients: 8
  operations: 14
  keys: 1
  mix: { get: 6, set: 5, delete: 1 }
  bursts: 90%

faults:
  - { kind: loss, share: 1%..10%, count: 1..3 }
  - { kind: slow, factor: 5..30, count: 1..3 }

phases: { safety: 9s, settle: 4s, audit: 3s }
