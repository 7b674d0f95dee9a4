# yaml-language-server: $schema=./scenario.schema.json

# A cluster shrinks to a single machine, and later grows again. Whoever is alone has nobody to ask, and answers by itself. What it has
# taken over was written by others, and some of it was promised or given to them.
#
# What a cache gets wrong: it is alone too early, while the machine that leaves still answers, or for too long, when another one has
# joined. A value that it was given counts as confirmed. A counter begins anew.
#
# What to look at: at which moment the cluster "has moved", and who answered what around it.
name: last-one-left
tags: [members, features]
story: >
  All machines but one leave while clients write, and others join soon after. The last one must know all that was confirmed, and answer
  for itself only while it is alone.

cluster: { machines: 3, spares: 2, replication: 1 }

network: { latency: { kind: lognormal, median: 1ms, p99: 8ms } }

workload:
  clients: 6
  operations: 22
  keys: 5
  mix: { get: 4, set: 4, delete: 1, compareAndSet: 3, touch: 1, getOrLoad: 1, change: 2 }
  bursts: 40%
  gap: 10ms..90ms
  deadline: 1s
  ttl: { lasts: 50ms..2s, share: 30% }

changes:
  - { drain: [n2], at: 100ms..600ms }
  - { drain: [n3], at: 200ms..700ms }
  - { add: [s1], at: 900ms..1500ms }
  - { drain: [s1], at: 1200ms..1700ms }
  - { add: [s2], at: 1400ms..2s }

faults:
  - { kind: slow-link, factor: 10..100, count: 0..4, lasts: 50ms..300ms }
  - { kind: jitter, share: 10%..60%, by: 10ms..80ms, count: 0..3, lasts: 100ms..400ms }
  - { kind: partition, shape: [isolate-one, one-way], count: 0..4, lasts: 20ms..200ms }
  - { kind: pause, count: 0..3, lasts: 20ms..200ms }
  - { kind: duplicate, share: 10%..100%, count: 0..2, lasts: 100ms..800ms }

  # The others have counted on, and the last one is behind.
  - { kind: clock-offset, by: 50ms..400ms, count: 1..3 }

budget: { clockSkew: 800ms }

timing: { repairMs: 100ms, healthMs: 200ms }

phases: { safety: 2s, settle: 2s, audit: 1200ms }
