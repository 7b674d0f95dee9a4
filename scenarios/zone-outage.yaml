# yaml-language-server: $schema=./scenario.schema.json

# Three data centres, two machines in each, some milliseconds apart. Now and then the lines between them are full,
# and then one of the three is cut off for a while: a digger, a router's bad update, a fire drill. Its machines still
# see each other, and so do its clients.
#
# What a system gets wrong: replicas are placed without regard to zones, and all of one key's are in the one that is
# gone. The two machines of the zone that is cut off take each other for the rest of the world. Time limits that were
# chosen within one building are too short between two: healthy peers are written off one by one, and the reads that
# are left go to whoever is nearest, not to whoever knows.
#
# What to look at: operations on machines of the zone that is cut off, and for which keys they can still succeed:
# those with two of three replicas inside. Then `dropped at a full queue` before the outage: what the full lines do
# to repair and to health checks.
name: zone-outage
tags: [network, general]
story: >
  Three data centres have narrow links between them, and sometimes one of them is cut off. The others must continue
  without it, and it must not continue alone.

cluster: { machines: 6, replication: 3, zones: 3 }

network:
  latency: { kind: lognormal, median: 1ms, p99: 5ms }
  crossZone:
    latency: { kind: lognormal, median: 12ms, p99: 40ms }
    bandwidth: 100KB/s
    queue: 16KB

workload:
  clients: 6
  operations: 16
  keys: 3
  mix: { get: 5, set: 5, delete: 1 }
  bursts: 50%

faults:
  - { kind: partition, shape: zone-outage, count: 1..3, lasts: 500ms..3s }
  - { kind: congestion, bandwidth: 1KB/s..8KB/s, queue: 500B..4KB, from: z1, count: 0..2, lasts: 500ms..3s }

phases: { safety: 10s, settle: 5s, audit: 3s }
