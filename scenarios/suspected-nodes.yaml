# yaml-language-server: $schema=./scenario.schema.json

# Health checks are ten times as frequent as usual, so a short run shows what happens in a long outage. One partition stays while
# the other nodes must make progress.
#
# What a cache gets wrong: it shrinks or moves a quorum when a replica looks unhealthy, or lets an unreachable replica block the
# others.
#
# What to look at: which peers each node considered healthy, and which replicas it contacted.
name: suspected-nodes
tags: [partitions, features]
story: >
  Partitions last until nodes mark each other as unhealthy. The majority must stay consistent and keep serving.

weight: 15

cluster: { machines: 4, replication: 3 }

workload: { clients: 4, operations: 16, keys: 3, deadline: 300ms }

faults:
  - { kind: partition, shape: [isolate-one, one-way], count: 2, lasts: 800ms..1500ms }

timing: { healthMs: 200ms }
swarm: false
phases: { safety: 3s, quorum: 5s, settle: 500ms, audit: 501ms }
