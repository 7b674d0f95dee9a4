# yaml-language-server: $schema=./scenario.schema.json

# A container is created again, and its node takes the new host name. For the cluster, one member is gone and a stranger has its
# address.
#
# What a cache gets wrong: it waits for the old member for ever, or lets the new one vote before it has the data.
#
# What to look at: `NEW NAME` in the event log, and the change of members after it.
name: renamed-node
tags: [operator, members, features]
story: >
  A node restarts under a new name. It must take the place of the old member, and nothing may be lost.

# The default policies, without naive: it has no write-ahead log and cannot join a cluster.
policies: [abd, paxos, multi-paxos]

cluster: { transport: connections, discovery: true }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload: { clients: 3, operations: 20, keys: 3, mix: { get: 5, set: 5, delete: 1 }, deadline: 500ms }

swarm: false
faults:
  - { kind: new-name, count: 1, lasts: 50ms..1500ms, between: 1500ms..5s }
  - { kind: partition, shape: isolate-one, count: 0..1, lasts: 200ms..1s, between: 1500ms..5s }

timing: { healthMs: 500ms, expiryMs: 500ms, repairMs: 500ms }

invariants:
  [
    honest-readiness,
    no-silent-failure,
    rejections-have-causes,
    no-thin-air,
    no-unhandled-rejection,
    operations-end,
    linearizable,
    regular,
    acknowledged-writes-survive,
    replicas-converge,
    members-agree,
  ]

phases: { safety: 5s, settle: 3s, audit: 1s, quorum: 100ms }
