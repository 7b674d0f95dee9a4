# yaml-language-server: $schema=./scenario.schema.json

# No machine fails and no message is lost, so every client that waits must be served. But some give up after a few milliseconds, and
# others share a question with them. Values expire while they are read.
#
# What a cache gets wrong: whoever asks for several gives up, and the others wait for ever. A read that meets an expiry begins anew
# again and again.
#
# What to look at: who asked the owners, and for whom.
name: impatient-clients
tags: [calm, load, features]
story: >
  Everything works, but some clients give up after a few milliseconds. The others must be served all the same.

weight: 5

network: { latency: { kind: lognormal, median: 2ms, p99: 20ms } }

workload:
  clients: 9
  operations: 10
  keys: 1
  mix: { get: 8, set: 1, compareAndSet: 1, touch: 1, getOrLoad: 1 }
  bursts: 80%
  impatient: 25%
  ttl: { lasts: 50ms..1s, share: 40% }
  gap: 30ms..100ms
  deadline: 300ms

detours: { share: 0% } # an ordinary afternoon

phases: { safety: 1s, settle: 300ms, audit: 401ms }
# The other checks need more time than a run has.
invariants: [operations-end, linearizable, regular, no-expired-hit, no-contradiction, no-unhandled-rejection]
