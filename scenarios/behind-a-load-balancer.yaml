# yaml-language-server: $schema=./scenario.schema.json

# An ordinary week in the cloud. The load balancer forgets connections that were idle for too long, and tells nobody. Name
# servers are slow, or silent, or name a machine that is gone. A large report blocks an event loop for a second, and a program
# that needs more and more memory is killed, starts, and is killed again.
#
# What a system gets wrong: it answers a client from a connection that has been dead since the last coffee break, or rather
# does not. A service has the same problem with its pools: a query without a timeout waits for ever, and with it all that come
# after. Retries look the name up each time, and wait for that too.
#
# What to look at: whether each client library has a timeout for answers, and not only for connecting. Keep-alive probes that
# come more often than the idle timeout keep a connection known.
name: behind-a-load-balancer
tags: [connections, machines, core, general]
story: >
  Idle connections are forgotten on the way, look-ups of names are slow or fail, event loops are blocked for a second, and
  a machine runs out of memory again and again. Clients must be served once these faults are over.

cluster: { machines: 5, replication: 3, durability: journal, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 20
  keys: 3
  bursts: 50%

faults:
  - { kind: idle-timeout, after: 200ms..1s, count: 1..2, lasts: 2s..8s }
  - { kind: slow-dns, count: 0..2, lasts: 1s..4s }
  - { kind: dns-failure, count: 0..1, lasts: 1s..4s }
  - { kind: stale-dns, disk: kept, count: 0..1, lasts: 1s..4s }
  - { kind: pause, count: 0..3, lasts: 1s } # a blocked event loop
  - { kind: crash-loop, up: 500ms..2s, disk: kept, count: 0..1, lasts: 2s..5s } # out of memory

phases: { safety: 15s, settle: 5s, audit: 3s }
