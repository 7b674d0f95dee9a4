# yaml-language-server: $schema=./scenario.schema.json

# The same upgrade of machines that keep a journal. They forget nothing, so the operator waits for nobody: whatever else
# goes wrong, the next machine gets its release. On its disk it finds what another release has written, the newer one too.
#
# What a cache gets wrong: files are made to be read by later releases, and nobody has thought of the way back. The old
# release finds a version that it does not know, and does not start; or it starts, takes what it cannot read for damage,
# and leaves it out.
#
# What to look at: machines that answer nothing after a restart, in the log with their reason. Give the release that runs
# in production today with --release old=PATH.
name: rolling-upgrade-journal
tags: [machines, disks, upgrades, features]
story: >
  Machines with a journal are upgraded, rolled back and upgraded again, and each release continues the journal of the
  other. Nothing that was confirmed may be lost.

cluster: { machines: 3, release: old, durability: journal }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }
  loss: 1%

workload:
  clients: 4
  operations: 30
  keys: 4
  mix: { get: 5, set: 3, delete: 1, touch: 1, getOrLoad: 3 }
  ttl: { lasts: 500ms..10s, share: 50% }
  bursts: 50%

faults:
  - {
      kind: rolling-restart,
      release: present,
      disk: kept,
      count: 1,
      down: 100ms..1s,
      between: 0s..4s,
      lasts: 3500ms..4s,
    }
  - {
      kind: rolling-restart,
      release: old,
      disk: kept,
      count: 1,
      down: 100ms..1s,
      between: 4500ms..8500ms,
      lasts: 3500ms..4s,
    }
  - {
      kind: rolling-restart,
      release: present,
      disk: kept,
      count: 1,
      down: 100ms..1s,
      between: 9s..13s,
      lasts: 3500ms..4s,
    }
  - { kind: partition, shape: [halves, isolate-one, one-way], count: 0..4, lasts: 200ms..1s }
  - { kind: loss, share: 5%..50%, count: 0..2, lasts: 100ms..2s }
  - { kind: sync-failure, share: 20%..100%, count: 0..1, lasts: 200ms..1s }

# The order in which things happen matters, so no seed leaves a roll-out out.
swarm: false

phases: { safety: 14s, settle: 5s, audit: 3s }
