# yaml-language-server: $schema=./scenario.schema.json

# No two clocks run at the same rate, and when the time service is down nobody corrects them: a hot machine gains
# milliseconds an hour, a busy hypervisor loses ticks. Here an hour takes seconds. Some machines run up to two
# hundredths too fast or too slow, one has been wrong from the start, and their timers are as wrong as their clocks:
# a second of waiting is not the same second everywhere.
#
# What a system gets wrong: it measures a time to live with two clocks, one when it writes and one when it reads. It
# believes that what was sent a second later by its own clock was sent a second later. Two machines whose timers were
# set together ring apart, and the one that relied on the other being first is wrong.
#
# What to look at: how far the clocks are apart when the wrong hit happens; the plan shows the rates, and the traces
# of two machines show the rest. The first check to fail is usually the expiry; then look for work that is done
# twice, or not at all, because of a timeout that two machines counted differently.
name: drifting-clocks
tags: [clocks, general]
story: >
  Clocks and timers run too fast or too slow, and one clock is wrong from the start. A time to live that is measured
  with two of them is too long or too short.

network:
  latency: { kind: lognormal, median: 3ms, p99: 20ms }

workload:
  clients: 5
  operations: 24
  keys: 3
  mix: { get: 6, set: 3, delete: 1 }
  bursts: 60%
  ttl: { lasts: 400ms..2s, share: 85%, aimed: 60% }

faults:
  - { kind: clock-offset, by: 5ms..40ms, count: 1 }
  - { kind: clock-drift, ppm: 2000..20000, count: 2..4, lasts: 2s..5s }

budget: { clockSkew: 200ms }

phases: { safety: 9s, settle: 4s, audit: 3s }
