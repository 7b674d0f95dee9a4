# yaml-language-server: $schema=./scenario.schema.json

# The night on which it all comes together: the switch is replaced while the batch job saturates the line between
# the rooms, one machine's disk is dying, another one's clock was set by hand, somebody deploys, and the power fails.
# Each of these is survivable, and they know nothing of each other. Every kind of fault that there is may happen, and
# each seed leaves some of them out: what one fault would show is often hidden by the next.
#
# What a system gets wrong: what was thought through for one fault at a time. The repair that follows a crash runs
# into the partition that follows it; the retry that a lost message calls for meets its own copy, late, twice and
# on a machine that has been restarted in between; a journal that could not be synced is replayed under a clock
# that was set back.
#
# What to look at: the findings first, if there are any. Then the recovery times, kind by kind, and the probes that
# no run has seen: with all faults at hand, hardly any should be left.
name: everything
tags: [everything, general]
story: >
  Every kind of fault may happen, in any combination that a correct system survives. The rest of the cluster must
  continue, and everything that was confirmed must be there in the end.

cluster: { machines: 5, replication: 3, zones: 2, durability: journal }

network:
  latency: { kind: lognormal, median: 1ms, p99: 10ms }
  loss: 0.5%
  crossZone:
    latency: { kind: lognormal, median: 4ms, p99: 30ms }
    bandwidth: 200KB/s
    queue: 32KB

disk:
  sync: { kind: lognormal, median: 1ms, p99: 15ms }

workload:
  clients: 5
  operations: 24
  keys: 3
  mix: { get: 5, set: 4, delete: 1 }
  bursts: 50%
  ttl: { lasts: 500ms..4s, share: 30% }

faults:
  # the network
  - {
      kind: partition,
      shape: [halves, isolate-one, random-split, bridge, majority-ring],
      count: 0..2,
      lasts: 200ms..2s,
    }
  - { kind: partition, shape: [one-way, zone-outage], count: 0..2, lasts: 200ms..2s }
  - { kind: partition, shape: [halves, isolate-one], period: 50ms..400ms, count: 0..1, lasts: 500ms..2s }
  - { kind: rolling-partition, count: 0..1, lasts: 500ms..2s }
  - { kind: slow-link, count: 0..3, lasts: 200ms..2s }
  - { kind: slow, factor: 10..200, count: 0..1, lasts: 200ms..2s }
  - { kind: loss, share: 5%..50%, count: 0..2, lasts: 100ms..2s }
  - { kind: duplicate, share: 5%..50%, count: 0..2, lasts: 100ms..2s }
  - { kind: reorder, share: 10%..100%, count: 0..2, lasts: 100ms..2s }
  - { kind: jitter, share: 5%..50%, by: 20ms..500ms, count: 0..2, lasts: 100ms..2s }
  - { kind: corrupt, share: 5%..50%, count: 0..2, lasts: 100ms..2s }
  - {
      kind: congestion,
      bandwidth: 2KB/s..20KB/s,
      queue: 1KB..8KB,
      from: z1,
      to: z2,
      count: 0..2,
      lasts: 200ms..2s,
    }
  - { kind: clog, count: 0..2, lasts: 100ms..1s }
  - { kind: swizzle-clog, count: 0..1, lasts: 500ms..2s }
  # machines
  - { kind: crash, disk: kept, count: 0..2, lasts: 100ms..1s }
  - { kind: crash, disk: lost, count: 0..2, lasts: 100ms..1s }
  - { kind: crash-at, disk: kept, count: 0..2, lasts: 200ms..1s }
  - { kind: crash-point, disk: kept, count: 0..3, lasts: 300ms..1500ms, hits: 1..4 }
  - { kind: crash-loop, count: 0..1, lasts: 500ms..2s }
  - { kind: rolling-restart, disk: kept, down: 50ms..300ms, count: 0..1, lasts: 2s..6s }
  - { kind: pause, count: 0..2, lasts: 100ms..1s }
  - { kind: slow-cpu, cost: 1ms..10ms, count: 0..2, lasts: 200ms..1s }
  - { kind: kill-process, count: 0..3, lasts: 200ms..1s }
  # clocks
  - { kind: clock-offset, by: 5ms..50ms, count: 0..1 }
  - { kind: clock-drift, ppm: 500..20000, count: 0..2, lasts: 1s..4s }
  - { kind: clock-jump, by: 10ms..60ms, count: 0..2, lasts: 300ms..3s }
  # disks
  - { kind: power-loss, count: 0..1, lasts: 100ms..500ms }
  - { kind: torn-write, count: 0..2, lasts: 200ms..1s }
  - { kind: bit-rot, count: 0..2, lasts: 50ms..300ms }
  - { kind: full-disk, count: 0..1, lasts: 200ms..2s }
  - { kind: slow-disk, factor: 10..300, count: 0..2, lasts: 200ms..2s }
  - { kind: sync-failure, share: 20%..100%, count: 0..2, lasts: 200ms..1500ms }
  - { kind: blocked-loop, count: 0..1, lasts: 50ms..1500ms }

budget: { forgetting: 1, catchUp: 1s, clockSkew: 250ms }

phases: { safety: 15s, settle: 6s, audit: 4s }
