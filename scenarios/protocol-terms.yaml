# yaml-language-server: $schema=./scenario.schema.json

# Each new leader gets a few messages through before the next partition, and nodes may lose power at that moment. Two further leaders
# then read everything back. The safety phase ends with the last term.
#
# What a cache gets wrong: it forgets a term or a vote in a restart, or commits an entry that a later leader can overwrite.
#
# What to look at: who led each term, and which nodes its last messages reached.
name: protocol-terms
tags: [network, machines, protocol]
story: >
  Leader after leader is interrupted within a few messages of its election. Acknowledged writes must survive.

weight: 220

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
    count: 14..16
    sequences:
      - random
      - random
      - diverging-logs
      - diverging-logs
      - unsynced-writes
      - restarted-voters
      - forgotten-election
      - rival-candidates
      - slow-voters
      - unheard-leader
      - lagging-follower
      - retried-write

swarm: false
detours: { share: 0% }
phases: { safety: 5m, quorum: 100ms, settle: 200ms, audit: 1200ms }
