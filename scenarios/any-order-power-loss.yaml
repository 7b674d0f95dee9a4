# yaml-language-server: $schema=./scenario.schema.json

# As in `any-order`, messages are late, each by another time. Here machines keep journals on slow disks, which they rewrite after
# every few records. The power fails again and again, and a machine loses its disk.
#
# What a cache gets wrong: a new journal lacks what was being written when its replacement began. An older record lies behind a
# newer one, and counts after the restart. A machine that has lost its disk votes before it has caught up. A request comes again while the disk is slow, and is carried out twice.
#
# What to look at: what each journal contained at the last power loss, and in which order.
name: any-order-power-loss
tags: [network, disks, features]
story: >
  The power fails again and again, while disks are slow and messages arrive in almost any order. What was confirmed must be on
  the disks.

weight: 5

cluster: { machines: 3, replication: 3, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

disk: { sync: { kind: lognormal, median: 2ms, p99: 40ms } }

workload:
  clients: 5
  operations: 13
  keys: 3
  mix: { get: 5, set: 4, delete: 1, compareAndSet: 3, touch: 1, getOrLoad: 1 }
  bursts: 50%
  gap: 10ms..40ms
  ttl: { lasts: 5s..10s, share: 10% }
  deadline: 300ms

faults:
  - { kind: jitter, share: 10%..70%, by: 10ms..80ms, lasts: 400ms..800ms }
  - { kind: power-loss, count: 1..3, lasts: 5ms..30ms }
  - { kind: crash, disk: kept, count: 0..3, lasts: 5ms..50ms }
  - { kind: crash, disk: lost, count: 1..2, lasts: 1ms..30ms }
  # A machine stops again before it has caught up. Its journal is whole then, but lacks what the lost one had.
  - {
      kind: crash,
      disk: kept,
      count: 1..3,
      lasts: 1ms..10ms,
      when: { sends: pull, number: 1..4, within: 700ms },
    }
  - { kind: rolling-partition, period: 20ms..120ms, count: 0..2, lasts: 300ms..600ms }
  - { kind: slow-disk, factor: 5..30, count: 0..2, lasts: 50ms..300ms }

thresholds: { logSlackBytes: 1 }
swarm: false
phases: { safety: 800ms, settle: 300ms, audit: 401ms }
# The other checks need more time than a run has.
invariants:
  [
    linearizable,
    regular,
    no-expired-hit,
    acknowledged-writes-survive,
    no-contradiction,
    no-unhandled-rejection,
  ]
