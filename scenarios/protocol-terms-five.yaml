# yaml-language-server: $schema=./scenario.schema.json

# Like protocol-terms, with five replicas. A deposed leader can then keep a follower, and an entry can reach several nodes without a majority.
#
# What a cache gets wrong: it counts responses from different terms towards one quorum.
#
# What to look at: who led each term, and which nodes its last messages reached.
name: protocol-terms-five
tags: [network, machines, protocol]
story: >
  Five replicas elect leader after leader, each with another majority. Acknowledged writes must survive.

weight: 40

cluster: { machines: 5, replication: 5, durability: journal }

network: { latency: { kind: lognormal, median: 2ms, p99: 8ms } }

disk: { sync: { kind: lognormal, median: 1ms, p99: 4ms } }

# The terms bring their own clients, which draw their writes from this mix and add the reads.
workload:
  clients: 1
  operations: 1
  keys: 20
  think: 0ms..2s
  mix: { set: 15, delete: 1 }

faults:
  - kind: term
    count: 8..10
    messages: 0..90
    sequences:
      - random
      - diverging-logs
      - competing-leaders
      - competing-leaders
      - forgotten-election

swarm: false
detours: { share: 0% }
phases: { safety: 5m, quorum: 100ms, settle: 200ms, audit: 1200ms }
