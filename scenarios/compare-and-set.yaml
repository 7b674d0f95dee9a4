# yaml-language-server: $schema=./scenario.schema.json

# Clients use the cache as what it is not: as the place where a counter is counted, or where a lock is held. Each reads a
# value and writes the next one on condition that nobody has been there in between. The network loses messages and
# parts the machines meanwhile, so a client does not always hear whether its turn has counted.
#
# What a cache gets wrong: two clients replace the same value, and one of the two steps is lost; a request that is sent
# again is carried out again, and takes for a stranger's what it has itself set; a machine on the lonely side of a
# partition goes on to say "yes". And a policy that cannot do it at all, since no node orders the writes of a key, must
# say so instead of reading and writing in two steps.
#
# What to look at: two operations that replaced one value (`linearizable` names them). `abd` and `quorum` refuse; with
# `async-primary` the promise holds until another node takes over a key, with `paxos` always.
name: compare-and-set
tags: [features]
story: >
  Clients count and lock with compare-and-set while the network splits. If two clients replace the same value, one of
  them must be refused.

network:
  latency: { kind: lognormal, median: 3ms, p99: 30ms }
  loss: 2%
  duplicate: 2%

workload:
  clients: 6
  operations: 22
  keys: 2
  mix: { get: 2, set: 1, delete: 0, compareAndSet: 7 }
  bursts: 50%

faults:
  - { kind: partition, count: 1..2, lasts: 300ms..3s }
  - { kind: slow-link, count: 0..2, lasts: 300ms..2s }

phases: { safety: 10s, settle: 5s, audit: 3s }
