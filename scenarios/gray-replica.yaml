# yaml-language-server: $schema=./scenario.schema.json

# A neighbour eats the processor, a container hits its limit, a machine swaps: its network is fine, but each message
# takes it up to fifty milliseconds, and while it works on one the others wait. So it is quick when nobody asks and
# hopeless when everybody does, and the more it is asked again because it was slow, the slower it gets.
#
# What a system gets wrong: the machine answers every ping, so it counts as healthy and is asked first. Whoever waits
# for all replicas waits for its queue. Requests that were given up long ago are still in that queue, and are carried
# out when nobody expects them any more, over newer values. Retries come faster than answers.
#
# What to look at: the time between "sends to" and "takes up what has waited" in the event log of the slow machine,
# and writes that take effect seconds after their client gave up. Operations that were called there may end late:
# nobody can answer in time on a machine without time, so that is excused; elsewhere it is not.
name: gray-replica
tags: [machines, general]
story: >
  One machine needs up to 50 ms for each message, so that messages queue up. The others are a majority and must not
  wait for it, and its late work must not undo newer changes.

network:
  latency: { kind: lognormal, median: 2ms, p99: 15ms }

workload:
  clients: 4
  operations: 25
  keys: 3
  ttl: { lasts: 300ms..3s, share: 30% }

faults:
  - { kind: slow-cpu, cost: 2ms..50ms, count: 2..4, lasts: 1s..3s }

phases: { safety: 10s, settle: 5s, audit: 3s }
