# yaml-language-server: $schema=./scenario.schema.json

# Nothing is wrong, and the owners of all keys are replaced by others, who later give way to the first ones again. All machines
# stay up, and their programs go on: they keep copies of values, and rely on being told when these change.
#
# What a cache gets wrong: whoever has a copy goes on listening to the former owners, who are there and have nothing to tell. A
# machine that was a member before is taken for one that is followed already, so nobody hears of its changes.
#
# What to look at: who owned the key when the copy was made, and who did when it was read.
name: owners-replaced
tags: [calm, members, features]
story: >
  The owners of all keys are replaced, and come back later. Programs that keep copies must hear of every change all the time.

cluster: { machines: 3, spares: 3, replication: 2 }

network: { latency: { kind: lognormal, median: 1ms, p99: 6ms } }

workload:
  clients: 6
  operations: 20
  keys: 4
  mix: { near: 8, outside: 8, get: 1, set: 2, follow: 3 }
  gap: 50ms..250ms
  bursts: 20%
  deadline: 2s

changes:
  - { drain: [n1, n2], add: [s1, s2], at: 300ms..800ms }
  - { drain: [n3], add: [s3], at: 600ms..1200ms }
  - { drain: [s1, s2], add: [n1, n2], at: 1200ms..2s }

# Some answers have room for all changes, others for a part of them.
thresholds: { changesPerAnswer: 2 }

phases: { safety: 4s, settle: 2500ms, audit: 2200ms }
