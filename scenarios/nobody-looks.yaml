# yaml-language-server: $schema=./scenario.schema.json

# Some writers crash or are cut off once the first replica has confirmed, and nobody reads the key afterwards. So no read
# can repair it. Only the background work of the machines makes the replicas equal again.
#
# What a system gets wrong: machines compare their records and overlook a difference. The copies then differ until a
# machine with the new value fails, and the old one comes back months later.
#
# What to look at: which machines hold which version when all must have settled, and what they told each other before.
name: nobody-looks
tags: [machines, general]
story: >
  Writes stop half-way, and nobody reads the keys afterwards. The machines must find out by themselves that their copies
  differ.

cluster: { machines: 5, replication: 3 }

network: { latency: { kind: lognormal, median: 4ms, p99: 60ms } }

workload:
  clients: 6
  operations: 12
  keys: 12
  mix: { get: 0, set: 4, delete: 1 }
  gap: 30ms..150ms
  bursts: 0%

faults:
  - {
      kind: crash,
      count: 3..8,
      lasts: 100ms..300ms,
      when: { receives: [store-reply, policy-reply], number: 1..12, within: 2s },
    }
  - {
      kind: partition,
      shape: isolate-one,
      count: 2..4,
      lasts: 500ms..1s,
      when: { receives: [store-reply, policy-reply], number: 1..12, within: 1s },
    }

swarm: false
phases: { safety: 2500ms, settle: 6s, audit: 6s }
