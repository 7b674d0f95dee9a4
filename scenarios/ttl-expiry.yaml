# yaml-language-server: $schema=./scenario.schema.json

# Sessions, tokens, prices: values that must not be served after their time. The network is calm; all the
# difficulty is in the few milliseconds around an expiry, and in the copies.
#
# What a cache gets wrong: a value fetched from another machine is kept for a fixed time instead of what was
# left of its own, so it outlives the original. The expiry is checked, then something is awaited, then the value
# is returned after all. A short-lived new value expires, is dropped, and an older one with a longer life is
# found again behind it.
#
# What to look at: hits that start after the value's time is over, and on which machine the value came from. Half
# of the values expire just when all clients act, so that reads fall on both sides of the expiry; the others
# expire at any moment.
name: ttl-expiry
tags: [clocks, features]
story: >
  Values live between 200 ms and 2 s, and clients read them close to the moment at which they expire. No copy may
  outlive its value, and no older value may come back after it.

network:
  latency: { kind: lognormal, median: 4ms, p99: 25ms }

workload:
  clients: 5
  operations: 24
  keys: 3
  mix: { get: 6, set: 3, delete: 1 }
  bursts: 60%
  ttl: { lasts: 200ms..2s, share: 85%, aimed: 60% }

phases: { safety: 8s, settle: 4s, audit: 3s }
