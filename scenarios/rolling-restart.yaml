# yaml-language-server: $schema=./scenario.schema.json

# A deployment: every machine is stopped, gets the new release, starts with empty memory, and a while later it is the
# turn of the next one. At no time is more than one machine down, and in the end not one of them has anything left of
# what it remembered when the deployment began. A few messages get lost meanwhile, as on any other day.
#
# What a system gets wrong: "at most one machine is down" is true all the time, and yet everything is gone, because
# nobody fetched what it had lost before the next one forgot. Ownership moves away from a machine that is down for a
# second and back again, and writes in between stay where nobody looks.
#
# What to look at: reads after the last restart of what was written before the first. Each machine has its share of
# the time: down at first, then two seconds in which it can fetch everything from the others. If something is lost,
# find the last machine that still had it, and why the ones before it did not fetch it.
name: rolling-restart
tags: [machines, core, general]
story: >
  All machines restart with empty memory, one after the other, each when the one before has had time to catch up. In
  the end no machine has kept its memory, and still nothing may be lost.

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }
  loss: 3%

workload:
  clients: 4
  operations: 28
  keys: 4
  bursts: 50%

faults:
  - { kind: rolling-restart, count: 1, down: 200ms..1s, lasts: 10s..13s }

budget: { forgetting: 1, catchUp: 2s }

phases: { safety: 14s, settle: 5s, audit: 3s }
