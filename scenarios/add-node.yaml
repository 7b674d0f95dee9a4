# yaml-language-server: $schema=./scenario.schema.json

# Traffic has grown, and three machines join the three while they serve it; a fourth one follows. Soon most keys belong to
# the newcomers, some to them mainly, and they know nothing yet.
#
# What a cache gets wrong: for a moment some nodes place keys by the old list and others by the new one. A write goes
# to the old owners and is confirmed, the read that follows asks the new ones, and the two have no machine in common
# that knows. Or a newcomer answers "nothing there" before the records have been moved; or a request that was sent
# under the old list is late, and is confirmed by machines that do not own the key any more.
#
# What to look at: the configurations (`cache.membership.changed` in the journals): each epoch once, the joint one in
# between; requests that are refused for an older epoch and go on in the newer one, within their deadline.
name: add-node
tags: [members, features]
story: >
  Machines join the cluster while clients use it, over a network that loses messages. The keys that they now own move
  to them, without any effect on clients.

cluster: { machines: 3, spares: 4, replication: 3 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 30ms }
  loss: 1%

workload:
  clients: 4
  operations: 28
  keys: 5
  mix: { get: 5, set: 5, delete: 1 }
  bursts: 60%
  deadline: 2s

changes:
  - { add: [s1, s2, s3], at: 2s..5s }
  - { add: [s4], at: 5s..9s }

faults:
  - { kind: partition, shape: isolate-one, count: 1..3, between: 1s..7s, lasts: 1s..3s }
  - { kind: partition, shape: [halves, random-split], count: 0..1, lasts: 300ms..2s }
  - { kind: crash, count: 0..2, lasts: 200ms..2s }
  - { kind: loss, share: 5%..40%, count: 0..2, lasts: 300ms..2s }
  - { kind: reorder, share: 10%..100%, count: 0..1, lasts: 300ms..2s }

budget: { forgetting: 1, catchUp: 2s }

phases: { safety: 14s, settle: 6s, audit: 3s }
