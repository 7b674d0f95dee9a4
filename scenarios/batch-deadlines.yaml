# yaml-language-server: $schema=./scenario.schema.json

# The network is so slow that a call for several keys cannot get through them in time. Its deadline is that of the operation, so
# `operations-end` fails if the call overruns it.
#
# What a cache gets wrong: each key gets the whole deadline, and the call takes a multiple of it.
#
# What to look at: the operation that had no answer.
name: batch-deadlines
tags: [calm, features]
story: >
  Calls for several keys have too little time on a slow network. Each must end by its deadline, with any result.

network:
  latency: { kind: constant, delay: 20ms }

workload:
  { clients: 6, operations: 10, keys: 2, mix: { several: 1 }, begins: 1s, gap: 300ms, deadline: 250ms }

detours: { share: 0% }

phases: { safety: 4s, settle: 2s, audit: 1s }
