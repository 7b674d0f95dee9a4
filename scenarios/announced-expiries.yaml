# yaml-language-server: $schema=./scenario.schema.json

# Sessions that clients renew, rewrite and let expire. Nodes announce expired values, as they do for keyspace notifications.
#
# What a cache gets wrong: a machine that was away still has the value from before a renewal, and announces its end. A journal
# brings back a value whose end was announced, or two machines each take themselves for the one that announces it.
#
# What to look at: where the machine that made the announcement was when the key was written last.
name: announced-expiries
tags: [machines, clocks, features]
story: >
  Values expire or are renewed while machines crash, pause and are cut off. No key may be announced as expired while it is live, and
  no value twice.

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 10ms } }

workload:
  clients: 4
  operations: 30
  keys: 8
  mix: { get: 10, set: 3, touch: 2, getOrLoad: 1 }
  ttl: { lasts: 100ms..3s, share: 75%, aimed: 0% }

timing: { expiryMs: 100ms }
thresholds: { announces: 1 }

faults:
  - { kind: crash, disk: kept, count: 1..3, lasts: 200ms..3s }
  - { kind: pause, count: 0..2, lasts: 200ms..3s }
  - { kind: partition, shape: [isolate-one, one-way], count: 0..2, lasts: 200ms..3s }

phases: { safety: 10s, settle: 5s, audit: 3s }
