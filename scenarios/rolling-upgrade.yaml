# yaml-language-server: $schema=./scenario.schema.json

# A release goes out machine by machine, somebody does not like the graphs, and it is rolled back the same way; in the
# evening it goes out for good. Clients work all the time, and what goes wrong on other days goes wrong on this one:
# a machine crashes, a switch drops packets, two rooms do not hear each other for a second.
#
# What a cache gets wrong: "each release works" says nothing of two of them. The new one says something that the old one
# takes for garbage, and drops; or understands, and means something else by. What the new one has written the old one
# cannot read when it is back. None of it shows in a test with one release.
#
# What to look at: give the release that runs in production today with --release old=PATH, its folder or the unpacked
# package, built. Without it all machines run this release, and what is left is three rolling restarts.
name: rolling-upgrade
tags: [machines, upgrades, features]
story: >
  Machines are upgraded, rolled back and upgraded again, one by one, while clients work and other faults happen.
  Clients must never notice which release a machine runs.

cluster: { machines: 3, release: old }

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
  # The first machine, and a while of watching it
  - {
      kind: rolling-restart,
      release: present,
      among: [n1],
      count: 1,
      down: 100ms..500ms,
      between: 0s..2s,
      lasts: 2s,
    }
  - { kind: crash, count: 0..1, lasts: 100ms..500ms, between: 2s..4s }
  - { kind: partition, shape: [halves, isolate-one, one-way], count: 0..2, lasts: 200ms..1s, between: 2s..5s }
  - { kind: loss, share: 5%..50%, count: 0..1, lasts: 100ms..2s, between: 2s..5s }
  # The others, and two of them back again
  - {
      kind: rolling-restart,
      release: present,
      among: [n2, n3],
      count: 1,
      down: 100ms..500ms,
      between: 6s..10s,
      lasts: 4s,
    }
  - {
      kind: rolling-restart,
      release: old,
      among: [n1, n2],
      count: 1,
      down: 100ms..500ms,
      between: 10s..14s,
      lasts: 4s,
    }
  - { kind: crash, count: 0..1, lasts: 100ms..500ms, between: 14500ms..16s }
  - {
      kind: partition,
      shape: [halves, isolate-one, one-way],
      count: 0..2,
      lasts: 200ms..1s,
      between: 14500ms..17s,
    }
  - { kind: duplicate, share: 5%..50%, count: 0..1, lasts: 100ms..2s, between: 14500ms..17s }
  # For good
  - {
      kind: rolling-restart,
      release: present,
      among: [n1, n2],
      count: 1,
      down: 100ms..500ms,
      between: 18s..22s,
      lasts: 4s,
    }

# The order in which things happen matters, so no seed leaves a roll-out out.
swarm: false

budget: { forgetting: 1, catchUp: 1s }

phases: { safety: 22s, settle: 5s, audit: 3s }
