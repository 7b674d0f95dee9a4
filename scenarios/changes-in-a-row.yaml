# yaml-language-server: $schema=./scenario.schema.json

# Three machines are to be replaced before lunch. The operator does not wait between them, and the first one is being
# replaced because it is slow: what it has confirmed leaves it late. Clients go on all the while, also on the new machines.
#
# What a cache gets wrong: a new owner answers before it has the last writes. An operation that began with the old owners
# counts their answers, or waits for machines that have left. A change is called complete when most new owners have taken
# over, though a read asks only one. A page of records was cut short, and the next one begins too late.
#
# What to look at: which epoch each request belongs to, from whom a new owner has pulled when it answers first, and
# "moved-on" among the probes.
name: changes-in-a-row
tags: [members, features]
story: >
  Slow machines are replaced one after the other while clients read and write a few keys, also on the machines that
  join. Every answer must be right, and none may have to wait for a machine that has left.

worlds: small
weight: 8

cluster: { machines: 4, spares: 2, replication: 3 }

network:
  latency: { kind: lognormal, median: 1ms, p99: 5ms }

workload:
  clients: 8
  operations: 14
  keys: 10
  mix: { get: 5, set: 5 }
  begins: 1s
  gap: 1ms..80ms
  bursts: 30%

changes:
  - { drain: [n1], at: 1s..1200ms }
  - { add: [s1], drain: [n2], at: 1s..1300ms, givesUp: { after: 1ms..40ms, share: 30% } }
  - { add: [s2], drain: [n3], at: 1s..1400ms, givesUp: { after: 1ms..40ms, share: 50% } }

faults:
  - { kind: slow-link, from: n1, factor: 10..300, count: 0..4, between: 1s..1500ms, lasts: 50ms..400ms }
  - { kind: slow-link, to: s1, factor: 10..300, count: 0..4, between: 1s..1500ms, lasts: 50ms..400ms }
  - { kind: slow-link, factor: 10..300, count: 0..4, between: 1s..1500ms, lasts: 50ms..400ms }
  - { kind: partition, shape: isolate-one, count: 0..2, between: 1s..3s, lasts: 20ms..2s }
  - { kind: loss, share: 5%..50%, count: 0..2, between: 1s..1500ms, lasts: 50ms..400ms }

thresholds: { versionsPerPull: 2, charactersPerPage: 1 }

budget: { forgetting: 1, catchUp: 1s }

phases: { safety: 3s, settle: 5s, audit: 1200ms }
