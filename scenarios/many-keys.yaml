# yaml-language-server: $schema=./scenario.schema.json

# Pages that are made of many small parts read and write them with one call. Meanwhile machines die and are cut off, so that
# some of the keys can be had and others cannot.
#
# What a cache gets wrong: one key that cannot be read takes the others with it; answers are given to the wrong keys; a
# write is confirmed because others of the same call were stored.
#
# What to look at: that each key of a call keeps the same promises as if it had been asked for alone.
name: many-keys
tags: [machines, network, features]
story: >
  Clients ask for several keys in one call while machines are cut off and crash. Each key must get its own answer:
  confirmed values are there, and a key that cannot be reached does not affect the others.

cluster: { machines: 5, replication: 3 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  protocol: many
  clients: 5
  operations: 20
  keys: 4
  mix: { get: 5, set: 4, delete: 1, getOrLoad: 2 }
  ttl: { lasts: 200ms..3s, share: 30% }

faults:
  - { kind: partition, shape: [halves, isolate-one, majority-ring], count: 1..2, lasts: 500ms..2s }
  - { kind: crash, count: 0..2, lasts: 200ms..1s }
  - { kind: slow, count: 0..2, lasts: 500ms..2s }

phases: { safety: 10s, settle: 5s, audit: 3s }
