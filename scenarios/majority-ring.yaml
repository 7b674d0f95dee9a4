# yaml-language-server: $schema=./scenario.schema.json

# A network of pairwise tunnels loses some of them, and chance arranges it so that every machine still sees a
# majority of the cluster, and no two see the same one. Nobody feels cut off. Nobody agrees with anybody about who
# else is there.
#
# What a system gets wrong: every machine may coordinate, since each has its majority. One that chooses replicas among
# those that it sees chooses differently from its neighbour, so a write and the next read need not meet. Health
# views differ for as long as it lasts, and what is decided by them differs too.
#
# What to look at: two acknowledged operations on one key by machines on opposite sides of the ring, and the replicas
# that each of them reached.
name: majority-ring
tags: [network, general]
story: >
  Every machine reaches a majority of the others, but no two reach the same one. All machines may continue, and must
  still agree.

cluster: { machines: 5, replication: 5 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 23
  keys: 3
  mix: { get: 5, set: 5, delete: 1 }
  bursts: 50%

faults:
  - { kind: partition, shape: majority-ring, count: 2..4, lasts: 1s..3s }

phases: { safety: 11s, settle: 4s, audit: 3s }
