# yaml-language-server: $schema=./scenario.schema.json

# On a busy machine, a process loses the CPU between reading its monotonic clock and its wall clock. The wall clock then seems to
# jump forward, and back at the next reading, although nobody has set it. In some runs it is also really set back.
#
# What a cache gets wrong: it takes the second jump for a clock that was set back, and shortens the life of every value.
#
# What to look at: a read that misses a value whose time has not run out.
name: late-clock-readings
tags: [clocks, features]
story: >
  A node on a busy machine is interrupted while it reads its clocks. No value may expire early because of that.

cluster: { machines: 1 }

workload:
  clients: 3
  operations: 30
  keys: 3
  mix: { get: 10, set: 2, touch: 1 }
  ttl: { lasts: 1s..3s, aimed: 60% }
  gap: 40ms..160ms

faults:
  - { kind: slow-cpu, cost: 25ms..40ms, lateReadings: true, count: 1..2, lasts: 1s..3s }
  - { kind: clock-jump, direction: backward, by: 100ms..2s, corrected: false, count: 0..1 }

# A node that sees a step must not visit all its records either.
thresholds: { keysAtStart: 600, recordsPerEvent: 500, recordsPerStep: 32 }

swarm: false
detours: { share: 0% } # a single machine has nobody else to ask first
phases: { safety: 4s }
