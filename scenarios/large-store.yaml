# yaml-language-server: $schema=./scenario.schema.json

# The nodes are full when the run begins. One joins, one leaves, one comes back empty, and a third of the keys expire at once.
#
# What a cache gets wrong: it rebuilds an index, sorts its keys or drops what it no longer owns in one step. With few keys nobody
# notices. With a million, every member blocks for seconds.
#
# What to look at: the most records that a node touched in one event. Store and steps are scaled down, so that a run stays cheap.
name: large-store
tags: [machines, members, features]
story: >
  Nodes with many keys join, leave and catch up while clients use them. No single event may touch more than a part of the store.

cluster: { machines: 3, spares: 1, replication: 3 }

network:
  latency: { kind: lognormal, median: 500us, p99: 2ms }

workload:
  clients: 3
  operations: 20
  keys: 5
  mix: { get: 5, set: 5, delete: 1 }
  deadline: 2s

changes:
  - { add: [s1], at: 1s..2s }
  - { drain: [n1], at: 2s..5s }

faults:
  - { kind: crash, count: 1, lasts: 100ms..500ms }
  - { kind: partition, shape: isolate-one, count: 0..1, lasts: 200ms..1s }
  - { kind: loss, share: 1%..10%, count: 0..1, lasts: 200ms..1s }

budget: { forgetting: 1, catchUp: 3s }

thresholds:
  {
    keysAtStart: 600,
    recordsPerEvent: 500,
    bytesPerEvent: 16000,
    recordsPerStep: 32,
    journalBytesPerRead: 2000,
    keysPerFetch: 32,
    rangesPerComparison: 8,
  }

phases: { safety: 8s, settle: 6s, audit: 3s }
