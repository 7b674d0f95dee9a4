# yaml-language-server: $schema=./scenario.schema.json

# A load balancer retries what was only late, a broken team of network cards sends every packet out of both ports, a
# queue redelivers after a failover: for a while nearly every message arrives twice, the second time perhaps long
# after the first and after much that was sent later. Some arrive damaged and are thrown away, so that now and then
# the second copy is the first that anybody sees.
#
# What a cache gets wrong: an old write comes again, and is applied again, over a newer one. A deletion comes again
# and deletes what was written since. Two replies of one machine are counted as those of two, and a quorum of two is
# one. A request is answered twice, and the second answer is taken for that to the next question.
#
# What to look at: `repeated` and `damaged` in the message counts; in the trace, the same message delivered twice, and
# which value a replica holds before and after the second time.
name: dup-storm
tags: [network, features]
story: >
  For a while nearly every message arrives twice, the second time late, and some arrive damaged. Repeated messages
  must change nothing.

network:
  latency: { kind: lognormal, median: 3ms, p99: 60ms }
  duplicate: 5%

workload:
  clients: 5
  operations: 22
  keys: 2
  mix: { get: 5, set: 5, delete: 2 }
  bursts: 60%

faults:
  - { kind: duplicate, share: 60%..100%, count: 2..4, lasts: 1s..4s }
  - { kind: corrupt, share: 2%..30%, count: 1..3, lasts: 500ms..3s }

# Long messages are damaged more often than short ones.
thresholds: { serializer: 3 }

phases: { safety: 10s, settle: 5s, audit: 3s }
