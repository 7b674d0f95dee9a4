# yaml-language-server: $schema=./scenario.schema.json

# A supervisor starts a process again at once, with the same program and the same options. Replies to the requests of the previous
# incarnation are still in flight.
#
# What a system gets wrong: every incarnation numbers its requests from 1, and a reply does not say which incarnation it is for.
# So a client that asks for one key gets the value of another, which was requested before the restart.
#
# What to look at: the incarnation number in a request and in its reply. A later incarnation has a higher number, though none
# was configured.
name: quick-restarts
tags: [machines, general]
story: >
  A machine restarts again and again within milliseconds, while answers to its earlier requests are under way. An
  answer to one life must not count for the next, which uses the same numbers for other requests.

network:
  latency: { kind: uniform, min: 10ms, max: 120ms }

workload:
  clients: 9
  operations: 13
  keys: 6
  deadline: 3s
  mix: { get: 6, set: 4 }
  gap: 5ms..30ms

faults:
  - { kind: crash-loop, count: 2..3, lasts: 300ms..600ms, up: 20ms..120ms, down: 1ms..3ms }
  # By its wall clock, the next life of a machine begins before the one that is over.
  - { kind: clock-jump, direction: backward, by: 500ms..5s, corrected: false, count: 0..3 }

budget: { forgetting: 1, catchUp: 1s, clockSkew: 5s }
swarm: false

phases: { safety: 2500ms, settle: 6s, audit: 4s }
