# yaml-language-server: $schema=./scenario.schema.json

# A measurement, not a search: messages take a constant time, and a write begins at least every 40 ms. So a gap is as long as the
# failover, and up to 40 ms more.
#
# What a cache gets wrong: it fails over, but later than its policy says.
#
# What to look at: the run with the longest gap, from the start of the partition to the first acknowledged write.
name: failover-time
tags: [network, features]
story: >
  One machine of three is cut off while clients keep writing one key. The others must take writes again as soon as their
  policy says.

network:
  latency: { kind: constant, delay: 1ms }

workload: { clients: 3, operations: 48, keys: 1, mix: { set: 1 }, begins: 500ms, gap: 40ms, bursts: 0% }

swarm: false
detours: { share: 0% }

faults:
  - { kind: partition, shape: [isolate-one], count: 1, lasts: 800ms, between: 700ms..2s }

phases: { safety: 2s, settle: 1500ms, audit: 1200ms }

expect:
  # Any quorum serves at once.
  - failover-gap <= 60ms for abd
  - failover-gap <= 60ms for quorum
  - failover-gap <= 60ms for paxos
  # The election timeout is 300 ms.
  - failover-gap <= 400ms for multi-paxos
  - majority-availability = 100% for abd
  - majority-availability = 100% for quorum
  - majority-availability = 100% for paxos
  - majority-availability = 100% for multi-paxos
  # It needs every replica. After the 800 ms, a write is repeated within 400 ms, and may wait 100 ms for a lease.
  - failover-gap <= 1350ms for chain
