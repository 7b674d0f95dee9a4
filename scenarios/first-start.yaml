# yaml-language-server: $schema=./scenario.schema.json

# The cluster is started for the first time, and that is when everything is new: pods come up in any order, one of them is
# restarted at once, the network policy is not there yet, DNS does not know all names. Every node has the addresses where
# others may be, and nothing else.
#
# What a cache gets wrong: two halves each begin a cluster of their own, take writes, and one of them is lost when they meet.
# A node that is restarted amid all this begins another one. Or nobody begins, since each waits for somebody else.
#
# What to look at: that all nodes name the same members in the end, and how long the first client had to wait.
name: first-start
tags: [connections, members, features]
story: >
  Nodes that only know addresses start together in any order, while some of them are cut off, slow or restarted. They
  must find each other and form one cluster, and never two.

cluster: { machines: 5, zones: 3, replication: 3, transport: connections, discovery: true }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 20
  keys: 3

faults:
  - {
      kind: partition,
      shape: [halves, isolate-one, random-split, one-way],
      count: 1..3,
      lasts: 500ms..3s,
      between: 0ms..6s,
    }
  - { kind: crash, count: 0..2, lasts: 10ms..1s, between: 0ms..5s }
  - { kind: half-open, count: 0..1, lasts: 100ms..1s, between: 0ms..5s }
  - { kind: slow, factor: 10..100, count: 0..1, lasts: 500ms..2s, between: 0ms..5s }
  - { kind: dns-failure, count: 0..1, lasts: 500ms..2s, between: 0ms..5s }

phases: { safety: 15s, settle: 5s, audit: 3s }
