# yaml-language-server: $schema=./scenario.schema.json

# As in `rolling-restart`, but the programs are told to end. Each stops its cache, and exits some time later.
#
# What a cache gets wrong: after it has been stopped, it goes on to confirm writes, which are lost when the program exits. It leaves
# a timer that keeps the program from ending.
#
# What to look at: which machines confirmed the lost write, and when they were told to end.
name: told-to-end
tags: [machines, features]
story: >
  All programs are told to end, one after the other, and start again with empty memory. Whoever has stopped does nothing more,
  and nothing may be lost.

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 4
  operations: 28
  keys: 4
  mix: { get: 5, set: 5, delete: 1, compareAndSet: 2, getOrLoad: 2 }
  bursts: 50%

faults:
  - { kind: rolling-restart, count: 1, grace: 1s, down: 200ms..1s, lasts: 12s..15s }

budget: { forgetting: 1, catchUp: 2s }

phases: { safety: 16s, settle: 5s, audit: 3s }
