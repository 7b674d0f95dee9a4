# yaml-language-server: $schema=./scenario.schema.json

# For a Node.js program whose replicas elect a leader. Each new leader gets a few messages through before the next partition, and
# replicas may lose power at that moment. Two further leaders then read everything back. The safety phase ends with the last term.
#
# What a service gets wrong: it forgets a vote in a restart, counts a vote or an acknowledgement from an earlier term, or commits
# an entry that a later leader can overwrite.
#
# What to look at: who led each term, and which replicas its last messages reached.
name: leaders-terms
tags: [network, machines, leaders]
story: >
  Leader after leader is interrupted within a few messages of its election. The replicas must agree all the same.

weight: 12

cluster: { machines: 3, replication: 3, durability: journal, transport: connections }

network: { latency: { kind: lognormal, median: 2ms, p99: 8ms } }

disk: { sync: { kind: lognormal, median: 1ms, p99: 4ms } }

# The terms bring their own clients. Each key costs three reads at the end.
workload: { clients: 1, operations: 0, keys: 6 }

# A run has time for about five of these sequences. Those that are listed more than once need luck in an election.
faults:
  - kind: term
    count: 20
    sequences:
      - forgotten-election
      - forgotten-election
      - forgotten-election
      - late-vote
      - late-vote
      - second-candidate
      - second-candidate
      - late-acknowledgement
      - late-acknowledgement
      - inherited-entries
      - inherited-entries
      - diverging-logs
      - restarted-voters
      - unsynced-writes
      - unheard-leader
      - random

swarm: false
phases: { safety: 5m, quorum: 100ms, settle: 200ms, audit: 1200ms }
