# yaml-language-server: $schema=./scenario.schema.json

# Programs keep values outside of the cache, and nodes keep near copies of them. Both rely on being told of changes. Here each node
# remembers two to six changes only, tells one or two at a time, and forgets whom it told soon. Messages overtake each other, come
# twice or not at all.
#
# What a cache gets wrong: a node has forgotten a change that a program has not heard of, and does not say so. The answer to "may I
# keep this?" comes after the news that it has been replaced. A listing leaves out what a node could not find out.
#
# What to look at: when the last message came to the machine of the wrong read, and what it said.
name: short-memories
tags: [network, clocks, features]
story: >
  Machines remember few of the changes that they have to tell others of. Messages come late, twice and in any order. Nobody may go
  on with a value that was replaced long ago.

cluster: { machines: 4, replication: 3 }

network: { latency: { kind: lognormal, median: 2ms, p99: 30ms }, reorder: 20% }

workload:
  clients: 12
  operations: 11
  keys: 3
  mix: { get: 1, set: 4, delete: 0.5, near: 12, outside: 4, others: 3 }
  ttl: { lasts: 20ms..400ms, share: 30% }
  gap: 2ms..60ms
  bursts: 30%

faults:
  - { kind: partition, shape: [isolate-one, one-way], count: 1..5, lasts: 20ms..200ms }
  - { kind: loss, share: 10%..60%, count: 0..2, lasts: 50ms..300ms }
  - { kind: jitter, share: 10%..60%, by: 10ms..150ms, count: 1..3, lasts: 100ms..600ms }
  - { kind: duplicate, share: 5%..40%, count: 1..2, lasts: 100ms..800ms }
  - { kind: slow, factor: 10..60, count: 0..2, lasts: 50ms..400ms }
  - { kind: crash, count: 0..1, lasts: 50ms..400ms }
  - { kind: clock-jump, by: 5ms..40ms, count: 0..2, lasts: 50ms..500ms }

budget: { clockSkew: 40ms, catchUp: 500ms }

thresholds:
  {
    changesTold: 3,
    changesPerAnswer: 2,
    nearSlots: 1,
    watcherSilenceMs: 100,
    listingsBegun: 1,
    bytesPerKeyPage: 40,
  }

phases: { safety: 1s, settle: 4500ms, audit: 1500ms }
