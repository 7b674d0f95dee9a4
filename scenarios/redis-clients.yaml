# yaml-language-server: $schema=./scenario.schema.json

# The cluster as it is deployed: nodes that have found each other, each with a server for Redis clients, and services that
# ask the one on their own machine with the client that they have always had. Then the usual happens.
#
# What a cache gets wrong: the server answers OK before the value is safe, or says that the cluster is down when the write may
# have been made all the same. Or a client whose command waits for an owner that is gone holds up those behind it.
#
# What to look at: that a service sees the same promises through Redis as a program that embeds the cache. Writes of which
# nobody can know (UNCERTAIN) should be few.
name: redis-clients
tags: [connections, redis, features]
story: >
  Services use the cache as Redis clients while machines are cut off, crash and lose their connections. Everything
  that was answered with OK must be there, and clients may repeat a command after the error CLUSTERDOWN.

cluster: { machines: 5, replication: 3, transport: connections, discovery: true }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  protocol: redis
  clients: 5
  operations: 20
  keys: 3

faults:
  - { kind: partition, shape: [halves, isolate-one], count: 1..2, lasts: 500ms..2s }
  - { kind: crash, count: 0..2, lasts: 200ms..1s }
  - { kind: reset, share: 1%..10%, count: 0..2, lasts: 500ms..2s }

phases: { safety: 12s, settle: 5s, audit: 3s }
