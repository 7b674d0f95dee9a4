# yaml-language-server: $schema=./scenario.schema.json

# Nobody plans to replace a machine in the very millisecond in which a write is half made, or a restarted machine asks
# for its first page. In a large fleet it happens every week. Here each change begins at such a step, and the next one at a
# step of the change before.
#
# What a cache gets wrong: a write has its versions from the old owners, and is stored at the new ones alone. A machine
# that catches up counts a former owner. The second change begins from members that the first has just replaced.
#
# What to look at: the step for which each change has waited, in the summary of the plan, and the epoch of each request
# that was under way then.
name: changes-at-steps
tags: [members, features]
story: >
  Members change right after a step of a write, of catching up, or of another change. In the end all must know the same
  members, and every answer must be right.

worlds: small
weight: 4

cluster: { machines: 5, spares: 3, replication: 3 }

network:
  latency: { kind: lognormal, median: 1ms, p99: 8ms }

workload:
  clients: 8
  operations: 13
  keys: 6
  mix: { get: 5, set: 5, delete: 1 }
  begins: 1s
  gap: 1ms..80ms
  bursts: 30%

changes:
  - add: [s1]
    drain: [n1]
    at: 1s..1300ms
    when: { sends: [store, policy], receives: [pull, read-reply, policy-reply], number: 1..4, within: 300ms }
  - add: [s2]
    drain: [n2]
    meanwhile: 0ms
    when: { sends: [take-over, inform], receives: [vote-reply, pull-reply], number: 1..8, within: 300ms }
    givesUp: { after: 1ms..40ms, share: 30% }
  - add: [s3]
    drain: [n3]
    meanwhile: 0ms
    when: { sends: any, number: 1..5, within: 300ms }
    givesUp: { after: 1ms..40ms, share: 30% }

faults:
  - { kind: crash, count: 0..2, lasts: 1ms..10ms, between: 1s..1400ms }
  - { kind: crash, count: 0..2, lasts: 1ms..10ms, when: { sends: store-reply, number: 1..4, within: 2s } }
  - { kind: slow-link, factor: 10..300, count: 0..6, between: 1s..1600ms, lasts: 50ms..400ms }
  - { kind: partition, shape: isolate-one, count: 0..2, between: 1s..3s, lasts: 20ms..1s }
  - { kind: jitter, share: 10%..50%, by: 10ms..200ms, count: 0..2, between: 1s..1600ms, lasts: 100ms..500ms }

thresholds: { versionsPerPull: 2, charactersPerPage: 1 }

budget: { forgetting: 1, catchUp: 400ms }

phases: { safety: 3s, settle: 5s, audit: 1200ms }
