# yaml-language-server: $schema=./scenario.schema.json

# A disk is dying and tries every sector ten times, a RAID rebuilds, a neighbour uses up the volume's quota: a sync
# that took a millisecond takes ten, or a second. The machine itself is well, answers pings, and has everything in
# memory that it was ever told.
#
# What a system gets wrong: it confirms from memory and lets the disk follow when it can, and then the machine
# restarts. It waits for the slowest disk of three where two would do. It makes reads wait behind writes, so a
# slow disk makes the whole machine slow. It sends again what was not confirmed in time, and every repetition
# joins the queue in front of the disk.
#
# What to look at: operations that end at their deadline while two of three disks are fast, and reads of a machine
# whose disk is busy. The crashes keep the disk: what was confirmed must be there, however long it took, and what
# is half written may be there or not.
name: slow-disk
tags: [disks, general]
story: >
  Syncs of disks take 10 to 1000 times as long for some seconds, and machines restart meanwhile. A machine may only
  confirm what is synced, and no operation has to wait for the slowest disk.

cluster: { durability: journal }

network:
  latency: { kind: lognormal, median: 2ms, p99: 15ms }

workload:
  clients: 4
  operations: 26
  keys: 3
  mix: { get: 5, set: 5, delete: 1 }

faults:
  - { kind: slow-disk, factor: 10..1000, count: 2..4, lasts: 1s..3s }
  - { kind: crash, disk: kept, count: 1..3, lasts: 100ms..1s }

phases: { safety: 11s, settle: 5s, audit: 3s }
