# yaml-language-server: $schema=./scenario.schema.json

# A flapping link makes a replica fall behind. A protocol repairs that with messages that are otherwise rare, so one rare kind is lost
# every time. A repair that usually takes one round trip then stays unfinished through restarts and failovers.
#
# What a cache gets wrong: a replica votes or serves as a source before it has caught up.
#
# What to look at: which kind of message was lost, and what the waiting replica did in the next election.
name: protocol-laggards
tags: [network, machines, protocol]
story: >
  Replicas fall behind and cannot catch up, while nodes restart and leaders change. Acknowledged writes must survive.

weight: 30

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 2ms, p99: 12ms } }

disk: { sync: { kind: lognormal, median: 1ms, p99: 4ms } }

workload:
  clients: 3
  operations: 12
  keys: 12
  think: 0ms..120ms
  mix: { get: 9, set: 9, delete: 1 }

faults:
  # One replica misses messages, too briefly for an election. The next rare kind of message is probably the repair.
  - { kind: partition, shape: isolate-one, period: 60ms..120ms, at: 300ms, lasts: 500ms }
  - { kind: aimed, target: rare, persists: true, effect: lose, at: 300ms, lasts: 3s }
  - { kind: aimed, target: result, effect: power-cut, share: 30%, each: 20ms..50ms, at: 900ms, lasts: 250ms }
  # The failovers take as long as the protocol needs. They leave further replicas behind, however late the first leader is elected.
  - { kind: term, count: 7, at: 1200ms, sequences: [lagging-follower, unheard-leader] }
  - { kind: aimed, target: unusual, effect: lose, share: 20%..50%, at: 1300ms, lasts: 700ms }

swarm: false
detours: { share: 0% }
phases: { safety: 5m, quorum: 100ms, settle: 1200ms, audit: 1200ms }
