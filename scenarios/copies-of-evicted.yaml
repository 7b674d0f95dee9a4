# yaml-language-server: $schema=./scenario.schema.json

# Each machine has room for two values and evicts others, while some machines read near copies of them. The owners keep only versions
# of what they have evicted, and soon forget these too. Whoever has a near copy must hear all the same when another value is written.
#
# What a cache gets wrong: an owner that has evicted a value forgets who has copies of it. It can tell of so many keys only, and
# forgets the others without a word.
#
# What to look at: which owners had evicted the value, and what they told the machine that read the old one.
name: copies-of-evicted
tags: [machines, features]
story: >
  Machines are full and evict values of which others have near copies. No copy may be served for long after another value has
  replaced it.

cluster: { machines: 5, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 6
  operations: 19
  keys: 6
  mix: { near: 14, set: 2 }
  bursts: 0%
  gap: 10ms..140ms
  deadline: 300ms

timing: { expiryMs: 20ms, repairMs: 500ms }
thresholds: { recordsMax: 2, stubsMax: 100, shortPercent: 400 }

faults:
  - { kind: loss, share: 2%..40%, count: 0..1, lasts: 50ms..300ms }
  - { kind: partition, shape: [isolate-one, one-way], count: 0..1, lasts: 20ms..150ms }

phases: { safety: 1800ms, settle: 1s, audit: 500ms }
