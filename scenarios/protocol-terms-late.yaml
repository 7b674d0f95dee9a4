# yaml-language-server: $schema=./scenario.schema.json

# Like protocol-terms, but the past returns. Some messages are overtaken by seconds, a vote arrives several terms late, and a
# deposed leader is elected again after its log was truncated.
#
# What a cache gets wrong: it lets an old request undo a newer one, counts a response from an earlier term, or keeps what it
# knew as the leader of an earlier term.
#
# What to look at: when the last messages before the damage were sent, and in which term.
name: protocol-terms-late
tags: [network, machines, protocol]
story: >
  Messages and leaders of earlier terms return while later leaders commit writes. Acknowledged writes must survive.

weight: 35

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 2ms, p99: 8ms } }

disk: { sync: { kind: lognormal, median: 1ms, p99: 4ms } }

# The terms bring their own clients, which draw their writes from this mix and add the reads.
workload:
  clients: 1
  operations: 1
  keys: 28
  think: 0ms..2s
  mix: { set: 15, delete: 1 }

faults:
  - kind: term
    count: 20
    sequences: [bare-majority, bare-majority, held-votes, held-votes, returning-leader, returning-leader]
  - { kind: jitter, share: 15%..30%, by: 500ms..2s, at: 0s, lasts: 7s }

swarm: false
detours: { share: 0% }
phases: { safety: 5m, quorum: 100ms, settle: 200ms, audit: 1200ms }
