# yaml-language-server: $schema=./scenario.schema.json

# Links are cut all the time, each for a few milliseconds, while clients use everything that a cache can do besides reads and
# writes: locks, lists, counters, tags, changes that they follow.
#
# What a cache gets wrong: a call that takes several steps is cut off between two of them, and the client tries again. A lock that
# could not be released stays taken. What was changed twice was changed once, or the other way round.
#
# What to look at: which calls failed, and what the client did next.
name: brief-cuts
tags: [network, features]
story: >
  Links are cut again and again for a moment. Calls fail halfway, and clients try them again. Nothing may stay half done.

cluster: { machines: 7, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 7
  operations: 16
  keys: 3
  mix: { others: 12, get: 1, set: 1, delete: 0 }
  bursts: 20%
  gap: 20ms..100ms
  deadline: 1s

faults:
  - { kind: partition, shape: [isolate-one, one-way], count: 10..24, lasts: 20ms..200ms }

phases: { safety: 3s, settle: 8s, audit: 2s }
