# yaml-language-server: $schema=./scenario.schema.json

# Two of five machines are cut off from the other three, and the clients of those two know nothing of it: they go
# on writing there, to machines that answer each other quickly and see nothing wrong but a few missing peers. Every
# key is on all five machines, so the smaller side holds everything and looks as good as the larger one.
#
# What a system gets wrong: it takes the machines that it can see for the cluster, and a write that both of two have
# stored for one that is safe. It waits for "enough" acknowledgements and settles for fewer when time is up. While
# the sides are apart the larger one goes on; at the heal the newer clock wins, or the larger side, or whoever
# speaks last, and acknowledged writes of one side are gone, sometimes after they have been read.
#
# What to look at: sets that end `ok` on the two machines of the smaller side while they are cut off, and reads
# there of what the larger side has replaced. On the smaller side nothing can be acknowledged, so operations there
# must end as unavailable or indeterminate, at their deadline; those of the larger side must go on as if nothing had
# happened.
name: minority-writer
tags: [network, general]
story: >
  Clients keep writing through two machines that are cut off from the other three. The smaller side must not
  acknowledge these writes, and the larger side must continue.

cluster: { machines: 5, replication: 5 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 15ms }

workload:
  clients: 5
  operations: 22
  keys: 2
  mix: { get: 5, set: 6, delete: 1 }
  bursts: 50%

faults:
  - { kind: partition, shape: halves, count: 1, lasts: 1s..3s, between: 500ms..5s }
  - { kind: partition, shape: halves, count: 1, lasts: 1s..3s, between: 5s..10s }

swarm: false

phases: { safety: 10s, settle: 5s, audit: 3s }
