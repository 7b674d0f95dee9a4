# yaml-language-server: $schema=./scenario.schema.json

# Each client draws a cluster of its own: members, copies, near copies, small sizes, long values, relative times to live. It uses
# that cluster, cuts off and restarts nodes, changes members and sets all clocks, and compares every answer with a model. Then it
# leaves the cluster alone, which must repair itself and forget everything that has ended.
#
# What a cache gets wrong: two features that work alone, and not together. A near copy that outlives a sleep, a page of long values
# that no message holds, a node that stays unhealthy after a partition.
#
# What to look at: the violation says which cluster was drawn, and what happened last.
name: drawn-clusters
tags: [everything, clocks, members]
story: >
  Programs draw small clusters of their own, use them and disturb them. Every answer must be that of a model, and every
  operation must succeed.

weight: 12

cluster: { machines: 1, replication: 1 }

workload:
  clients: 2
  operations: 1
  keys: 1
  mix: { model: 1 }
  deadline: 90s

# The machine itself has nothing to do.
timing: { healthMs: 10s, expiryMs: 10s, repairMs: 10s }
swarm: false
detours: { share: 0% }

phases: { safety: 1s, settle: 91s, audit: 91s }
