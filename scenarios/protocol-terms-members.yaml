# yaml-language-server: $schema=./scenario.schema.json

# Like protocol-terms, while an operator adds one node and drains another.
#
# What a cache gets wrong: the old and the new members each elect a leader, or a new leader forgets an unfinished change.
#
# What to look at: who led each term, and which nodes its last messages reached.
name: protocol-terms-members
tags: [network, machines, members, protocol]
story: >
  Leaders are interrupted while a node is replaced. Acknowledged writes must survive.

weight: 5

cluster: { machines: 3, spares: 1, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 2ms, p99: 8ms } }

disk: { sync: { kind: lognormal, median: 1ms, p99: 4ms } }

# The terms bring their own clients, which draw their writes from this mix and add the reads.
workload:
  clients: 1
  operations: 1
  keys: 14
  think: 0ms..2s
  mix: { set: 15, delete: 1 }

changes:
  - { add: [s1], at: 200ms..2s }
  - { drain: [n1], at: 2s..4s }

faults:
  - { kind: term, count: 5..7 }

swarm: false
detours: { share: 0% }
phases: { safety: 5m, quorum: 100ms, settle: 1200ms, audit: 1200ms }
