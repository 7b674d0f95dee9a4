# yaml-language-server: $schema=./scenario.schema.json

# Wall clocks that nobody minds: one machine lives in the last week, another one's time zone was mistyped by some
# hours and typed again, a third one gains on all others. Here values expire by monotonic clocks, which every machine
# has had running since it was started, on some other day than the others. They only have to run at the right rate,
# to a thousandth. So a time to live has to be told anew to each machine that gets a copy.
#
# What a cache gets wrong: it takes the time on the way for time that the value may still live, so that each copy of a
# copy lives a little longer. It does not restate a time on one of many ways that a record takes: a repair, a hint, a
# take-over, a write that is sent again. It compares two clocks that never met, and a value lives for weeks. It reckons
# with the clock of a machine's former life.
#
# What to look at: no wrong wall clock may make any difference, only what a message took on its way. So look at who
# had a copy from whom, and when the one had last heard of the other. Values may end early: by the time that the
# fastest message between two machines was under way, once for each time that the value went from one to another.
name: clock-jump-relative
tags: [clocks, features]
story: >
  Wall clocks are days off and jump by hours, while values expire by monotonic clocks that differ between machines. A
  system that measures one time to live with two clocks, or with a wall clock, returns expired values or loses live
  ones.

cluster: { machines: 5, ttlMode: relative }

network:
  latency: { kind: lognormal, median: 3ms, p99: 20ms }
  loss: 1%

workload:
  clients: 5
  operations: 24
  keys: 3
  mix: { get: 6, set: 3, delete: 1, touch: 1 }
  bursts: 60%
  ttl: { lasts: 400ms..2s, share: 85%, aimed: 60% }

faults:
  - { kind: clock-offset, by: 24h..96h, count: 1..3 }
  - { kind: clock-jump, by: 1h..20h, count: 1..4, lasts: 500ms..3s }
  - { kind: clock-jump, by: 1h..6h, count: 0..1, lasts: 1s, corrected: false }
  - { kind: clock-drift, ppm: 100..1000, count: 0..2, lasts: 2s..5s }
  - { kind: slow-link, count: 0..2 }
  - { kind: crash, count: 0..1 }
  - { kind: partition, count: 0..1 }

budget: { clockSkew: 240h, clockDrift: 1000 }

phases: { safety: 9s, settle: 4s, audit: 3s }
