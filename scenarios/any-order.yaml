# yaml-language-server: $schema=./scenario.schema.json

# Many messages are late, each by another time, so that they arrive in almost any order. Everybody works on one key, often at the same
# moments. A run is over soon after a second of its own time, so a campaign has thousands of them in a minute: what is rare in
# one run happens in one of these.
#
# What a cache gets wrong: it answers from what a single replica has told, before a majority knows it. It takes the first
# answer for the newest. A change is made again, though somebody else has already completed it.
#
# What to look at: the messages of the operation that answered wrongly, and which of them were still on their way.
name: any-order
tags: [network, features]
story: >
  Messages arrive in almost any order while all clients use the same key. Every answer must be right.

weight: 5

cluster: { machines: 3, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 5
  operations: 13
  keys: 1
  mix: { get: 5, set: 3, delete: 2, compareAndSet: 2, touch: 2, getOrLoad: 1 }
  bursts: 50%
  gap: 5ms..20ms
  ttl: { lasts: 5s..10s, share: 10% }
  deadline: 300ms

faults:
  # Each majority has only one machine in common with the one before.
  - { kind: rolling-partition, period: 10ms..80ms, count: 0..1, lasts: 200ms..400ms }
  - { kind: jitter, share: 20%..70%, by: 10ms..80ms, lasts: 400ms..500ms }

swarm: false
phases: { safety: 500ms, settle: 300ms, audit: 401ms }
# The other checks need more time than a run has.
invariants:
  [
    linearizable,
    regular,
    no-expired-hit,
    acknowledged-writes-survive,
    no-contradiction,
    no-unhandled-rejection,
  ]
