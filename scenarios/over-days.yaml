# yaml-language-server: $schema=./scenario.schema.json

# A month in the life of a cluster. Values live for days, clients hold locks for hours, and all clocks run a little too fast or too
# slow. Only that takes so long: messages take milliseconds, and hardly anything happens in between.
#
# What a cache gets wrong: it keeps something for an hour, since nobody needs that for longer. An error of a clock that
# is nothing in a second makes minutes in a week.
#
# What to look at: which time is too short or too long, and what else takes as long.
name: over-days
tags: [clocks, features]
story: >
  Values live for days, and locks are held for hours, while clocks slowly drift apart. Nothing may end too early or too late.

cluster: { machines: 3, replication: 3, ttlMode: relative }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload:
  clients: 6
  operations: 20
  keys: 2
  mix: { get: 9, set: 3, touch: 1, getOrLoad: 1, lock: 4, change: 1 }
  bursts: 70%
  gap: 10m..12h
  deadline: 80h
  ttl: { lasts: 1h..96h, share: 85%, aimed: 80% }

faults:
  - { kind: clock-drift, ppm: 500..1000, count: 2..5, lasts: 96h..360h }

budget: { clockSkew: 1h, clockDrift: 1000 }

timing: { healthMs: 24h, expiryMs: 24h, repairMs: 24h, statisticsMs: 24h, graceMs: 96h }
phases: { safety: 480h, settle: 96h, audit: 84h }
