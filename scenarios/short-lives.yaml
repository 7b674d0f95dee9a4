# yaml-language-server: $schema=./scenario.schema.json

# Values live for less than some messages take. One key is loaded, touched, replaced and deleted by everybody at the same
# time, and each of these begins with a look at a value that may be over, or another one, when it ends.
#
# What a cache gets wrong: a touch that has met one of two loaded values keeps it alive, over the other one that was read
# meanwhile. A value ends while it is read, and the reader finds nothing, though somebody had touched it in time. And a
# machine that stood still stores what its client no longer waits for.
#
# What to look at: values that come back, and misses of what was there (`linearizable`, `regular`), values that live too
# long (`no-expired-hit`). `abd` and `quorum` refuse to compare and set; then such an operation only reads.
name: short-lives
tags: [load, features]
story: >
  Values live for less time than some messages take, while clients load, touch and replace them. Replaced values must
  not come back, and values that were touched in time must be there.

network:
  latency: { kind: lognormal, median: 5ms, p99: 80ms }
  loss: 3%
  duplicate: 2%
  reorder: 5%

workload:
  clients: 6
  operations: 24
  keys: 1
  mix: { get: 4, set: 1, delete: 1, touch: 4, getOrLoad: 6, compareAndSet: 1 }
  ttl: { lasts: 20ms..500ms }
  loads: 1ms..150ms
  gap: 150ms..300ms
  bursts: 70%

faults:
  - { kind: partition, count: 0..2, lasts: 100ms..1s }
  - { kind: slow-link, count: 0..2, lasts: 100ms..1s }
  - { kind: crash, count: 0..2, lasts: 100ms..800ms }
  - { kind: pause, count: 0..1, lasts: 50ms..500ms }

phases: { safety: 4s, settle: 4s, audit: 2s }
