# yaml-language-server: $schema=./scenario.schema.json

# Every message takes exactly 5 ms, nothing fails, and clients rarely use the same key at the same time. So it is known how long
# each operation may take: as many round trips as its policy needs, and the time of its loader.
#
# What a cache gets wrong: clients get right answers, but late. A message waits at its reader until the next one comes on
# the connection. An operation waits for a retry, though the answer was there. Owners are asked twice.
#
# What to look at: the time of the late operation, in round trips of 10 ms. Close to 100 ms it waited for a retry. Then look for
# the last message that it needed, and for what happened when its answer was used.
name: quiet-connections
tags: [calm, connections, features]
story: >
  Nodes talk over connections on which every message takes the same time, and nothing goes wrong. No operation may take
  longer than its policy needs.

cluster: { machines: 5, replication: 3, transport: connections }

network:
  latency: { kind: constant, delay: 5ms }

workload:
  protocol: many
  clients: 4
  operations: 25 # of each client
  keys: 8
  mix: { get: 6, set: 4, delete: 1, touch: 2, compareAndSet: 1, getOrLoad: 4 }
  ttl: { lasts: 300ms..3s, share: 20% }
  bursts: 0%
  gap: 100ms..300ms

detours: { share: 0% } # they cost round trips

phases: { safety: 8s, settle: 2s, audit: 3s }
