# yaml-language-server: $schema=./scenario.schema.json

# Disks are slow, so requests wait for the writes before them. Meanwhile whoever has sent them restarts, within milliseconds, and asks
# for something else. What it had asked for before comes up later, or comes a second time. Machines also take each other for gone when
# a single ping is lost, so another one is asked, which hands the key back soon.
#
# What a cache gets wrong: it carries out a write of a former run, and takes its number for one of the present run. It forgets what it has
# done already, and does it again when it is asked again. Whoever was sent elsewhere has its write twice.
#
# What to look at: the life and the number in a request, and how often it was carried out.
name: late-requests
tags: [network, disks, machines, features]
story: >
  Writes wait for slow disks, while those who have asked for them restart and ask for others. Late and repeated requests must
  not change anything a second time.

weight: 4

cluster: { machines: 4, replication: 2, durability: journal }

network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }

disk: { sync: { kind: lognormal, median: 3ms, p99: 60ms } }

workload:
  clients: 8
  operations: 13
  keys: 2
  mix: { get: 5, set: 5, delete: 1, compareAndSet: 3, touch: 1, getOrLoad: 1 }
  bursts: 50%
  gap: 10ms..50ms
  ttl: { lasts: 20ms..200ms, share: 10% }
  deadline: 400ms

faults:
  - { kind: crash-loop, disk: kept, count: 1..2, lasts: 200ms..500ms, up: 10ms..80ms, down: 1ms..3ms }
  - { kind: slow-disk, factor: 5..20, count: 1..2, lasts: 200ms..500ms }
  - { kind: jitter, share: 10%..60%, by: 10ms..80ms, count: 1, lasts: 300ms..600ms }
  - { kind: partition, shape: [isolate-one, one-way], count: 0..6, lasts: 10ms..60ms }

timing: { retryMs: 20ms, healthMs: 40ms }
thresholds: { suspectedAfter: 1, logSlackBytes: 1 }
swarm: false
phases: { safety: 600ms, quorum: 100ms..500ms, settle: 300ms, audit: 501ms }
# The other checks need more time than a run has.
invariants:
  [
    linearizable,
    regular,
    no-expired-hit,
    acknowledged-writes-survive,
    no-contradiction,
    operations-end,
    no-unhandled-rejection,
  ]
