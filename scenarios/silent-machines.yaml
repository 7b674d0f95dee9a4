# yaml-language-server: $schema=./scenario.schema.json

# Some operations need several machines, or concern several keys: counting keys, deleting a tag, loading a whole page. Here
# nearly each of them meets a machine that falls silent before it has answered. Periods are short, so that others begin to
# suspect it while they still wait for it.
#
# What a cache gets wrong: the answers are counted as if another machine had been silent. A question that nobody has answered
# leaves something behind. A loader returns what its source said before the tag was deleted.
#
# What to look at: who was silent when the operation began, and who was suspected when it ended.
name: silent-machines
tags: [network, features]
story: >
  Clients count, load and delete many keys at once, while one machine after the other falls silent. Every answer must be
  right, and nothing of what has failed may stay behind.

# More machines than copies: whoever is cut off lacks some of the keys.
cluster: { machines: 5, replication: 3 }

network: { latency: { kind: lognormal, median: 2ms, p99: 20ms } }

workload:
  clients: 9
  operations: 7
  keys: 2
  mix: { several: 4, get: 8, set: 3, delete: 2, getOrLoad: 1 }
  deadline: 2500ms

timing: { healthMs: 100ms, expiryMs: 50ms }

# Room is always short, so deleted keys are forgotten as soon as nothing is under way that could bring them back.
thresholds: { shortPercent: 400 }

faults:
  - { kind: partition, shape: [isolate-one, halves], count: 5..9, lasts: 400ms..700ms }
  # Whoever has just missed a write is back when others fall silent that have it.
  - { kind: rolling-partition, period: 100ms..300ms, count: 0..1, lasts: 500ms..1s }
  - { kind: slow-link, count: 0..4, lasts: 100ms..500ms }
  - { kind: loss, share: 20%..70%, count: 0..2, lasts: 100ms..300ms }

phases: { safety: 4s, settle: 6s, audit: 4500ms }
