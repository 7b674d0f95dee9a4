# yaml-language-server: $schema=./scenario.schema.json

# A node shares its event loop with an application that sometimes computes for longer than a deadline. Node.js then
# fires the overdue timers before it reads the responses that arrived meanwhile.
#
# What a cache gets wrong: it blames healthy peers for its own delay. Or it lets the operation continue, and acts on a
# lease, a vote or a value that has expired during the block.
#
# What to look at: operations that began just before a block, and the messages that their node sends after it.
name: blocked-event-loop
tags: [machines, features]
story: >
  The application blocks a node's event loop for up to 2.5 s in the middle of its operations. Overdue timers then fire
  before the waiting responses are read.

network:
  latency: { kind: lognormal, median: 4ms, p99: 25ms }

workload:
  clients: 5
  operations: 24
  keys: 2
  mix: { get: 6, set: 4, delete: 1, touch: 1, getOrLoad: 3, compareAndSet: 1 }
  bursts: 60%
  ttl: { lasts: 200ms..2s, share: 50%, aimed: 60% }

faults:
  - { kind: blocked-loop, count: 3..6, lasts: 100ms..2500ms }
  - { kind: pause, count: 0..1, lasts: 100ms..1500ms }
  - { kind: partition, count: 0..1, lasts: 100ms..2s }
  - { kind: crash, count: 0..1, lasts: 100ms..800ms }

swarm: false
phases: { safety: 9s, settle: 5s, audit: 3s }
