# yaml-language-server: $schema=./scenario.schema.json

# For Node.js programs: every way in which a process or a machine stops, several times in a short run.
#
# What a service gets wrong: it acknowledges what is not yet on its disk, or leaves work half done that nobody resumes.
#
# What to look at: the last calls and syncs of the machine that stopped.
name: dense-crashes
tags: [machines, disks, dense]
story: >
  Processes are killed, machines lose power and disks fail, many times in a few seconds. What was acknowledged must survive.

cluster: { machines: 3, replication: 3, durability: journal, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload: { clients: 4, operations: 16, keys: 3, bursts: 50% }

faults:
  - { kind: crash, disk: kept, count: 1..4, lasts: 10ms..500ms }
  - { kind: crash, disk: lost, count: 0..1, lasts: 100ms..500ms }
  - { kind: aimed, effect: [crash, power-cut], count: 2..6, lasts: 500ms..1500ms }
  - { kind: power-loss, count: 0..4, lasts: 10ms..300ms }
  - { kind: half-open, disk: kept, count: 0..2, lasts: 100ms..1s }
  - { kind: rolling-restart, disk: kept, down: 50ms..300ms, count: 0..1, lasts: 2s..6s }
  - { kind: torn-write, count: 0..2, lasts: 200ms..1s }
  - { kind: bit-rot, count: 0..1, lasts: 50ms..300ms }
  - { kind: full-disk, count: 0..1, lasts: 200ms..1s }
  - { kind: slow-disk, factor: 10..300, count: 0..2, lasts: 200ms..2s }
  - { kind: sync-failure, share: 20%..100%, count: 0..1, lasts: 200ms..1s }

phases: { safety: 8s, settle: 5s, audit: 2s }
