# yaml-language-server: $schema=./scenario.schema.json

# To save room, somebody keeps one copy of each value: after all it is only a cache, and whatever is lost can be loaded again.
# Then disks are replaced, and nobody else has what was on them. That is what was asked for. But each key must be of use again at once.
#
# What a cache gets wrong: the machine with the new disk waits for others to tell what it had confirmed, and nobody can. Or it believes that
# somebody else leads its keys, and sends every client away.
#
# What to look at: the answers right after each restart, beside those before. A miss is fine, and an error is not.
name: only-copies
tags: [machines, disks, features]
story: >
  There is one copy of each value, and machines lose their disks. What was on them is gone, and clients must be able to go on with the
  same keys.

cluster: { machines: 3, replication: 1, durability: journal }

network:
  latency: { kind: lognormal, median: 2ms, p99: 10ms }

workload:
  clients: 5
  operations: 18
  keys: 4
  mix: { get: 5, set: 5, delete: 1, compareAndSet: 1, touch: 1, getOrLoad: 1 }
  ttl: { lasts: 200ms..2s, share: 30% }

faults:
  - { kind: crash, disk: lost, count: 1..4, lasts: 5ms..200ms }
  - { kind: crash, disk: kept, count: 0..2, lasts: 5ms..200ms }

budget: { forgetting: 1 }

invariants:
  [
    operations-end,
    no-thin-air,
    no-expired-hit,
    single-flight,
    audit-complete,
    statistics-add-up,
    bounds,
    no-leftovers,
    no-unhandled-rejection,
  ]

phases: { safety: 4s, settle: 3s, audit: 2s }
