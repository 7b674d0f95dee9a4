# yaml-language-server: $schema=./scenario.schema.json

# A program keeps values in its own memory, and the cache tells it when they change. This is what clients of Redis call
# client-side caching. No message may be lost for good: whoever does not hear of a change keeps the old value for ever.
#
# What a cache gets wrong: a node that restarts has forgotten whom it told what. Members change, and the program listens to
# those who were there before. A link is cut in one direction only, so that the program believes that all is quiet.
#
# What to look at: "outside-copies" in the list of violations, and when the program heard of the change.
name: copies-outside
tags: [features]
story: >
  Programs keep values outside of the cache until they hear that these have changed. Machines restart and links break, but
  no replaced value may be kept for longer than it takes to notice that.

network: { duplicate: 2% }

workload:
  clients: 5
  operations: 25
  keys: 4
  mix: { get: 8, set: 5, delete: 1, outside: 8, follow: 3 }

faults:
  - { kind: crash, count: 0..3, lasts: 100ms..5s }
  - { kind: partition, shape: [isolate-one, one-way, halves], count: 1..3, lasts: 5s..22s }
  - { kind: loss, share: 5%..30%, count: 0..2, lasts: 1s..10s }
  - { kind: pause, count: 0..1, lasts: 1s..5s }

phases: { safety: 24s, settle: 4s, audit: 2s }
