# yaml-language-server: $schema=./scenario.schema.json

# Nothing goes wrong here. Messages take a few milliseconds, now and then twenty, and several clients use the
# same few keys at the same time: an ordinary afternoon.
#
# What a system gets wrong: more than one would think. A read that asks one replica while a write waits for two
# of three can miss that write, because the two sets need not meet. Two writes that overlap reach two replicas
# in opposite orders, and the replicas differ from then on. A copy kept beside the replicas is served after
# another machine has replaced the value.
#
# What to look at: a failure here needs no fault at all, so fix it before reading any other scenario. The
# operations of the certificate lie within a few milliseconds of each other; compare which replicas each of them
# reached, and in which order.
name: calm
tags: [calm, core, general]
story: >
  Several clients use the same few keys on a healthy cluster. Only the delays of messages, a few milliseconds,
  separate their operations.

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 20 # of each client
  keys: 3
  bursts: 60%

detours: { share: 0% } # an ordinary afternoon

phases: { safety: 6s, settle: 3s, audit: 3s }
