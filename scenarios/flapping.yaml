# yaml-language-server: $schema=./scenario.schema.json

# A plug sits loose, a route is announced and withdrawn, a health check of the overlay network restarts its agent
# every second. The link is there, then it is not, then it is there again: many times a second or every few seconds.
#
# What a system gets wrong: every cut is short enough to be taken for a slow answer and long enough to lose one. A
# status that goes to healthy with the first answer and to unhealthy with the third silence never rests, and what is
# chosen by it changes in the middle of an operation. Retries that start over each time never get through; writes
# that reached one machine in each gap end up on different ones.
#
# What to look at: operations that overlap several gaps. How many requests did each replica receive, and was every
# answer counted once?
name: flapping
tags: [network, general]
story: >
  Links break and recover again and again, faster than any timeout. Operations that last longer than an interruption
  must succeed.

cluster: { machines: 5, replication: 3 }

network:
  latency: { kind: lognormal, median: 3ms, p99: 25ms }

workload:
  clients: 5
  operations: 23
  keys: 3
  mix: { get: 5, set: 5, delete: 1 }
  bursts: 50%

faults:
  - {
      kind: partition,
      shape: [halves, isolate-one, random-split],
      period: 50ms..800ms,
      count: 2..4,
      lasts: 2s..5s,
    }

phases: { safety: 11s, settle: 4s, audit: 3s }
