# yaml-language-server: $schema=./scenario.schema.json

# Containers are replaced one after the other, on a network that is not well. Each comes back with an empty memory, within
# milliseconds, and nobody tells it that it has ever held anything.
#
# What a system gets wrong: a replica that has just started answers for keys that it has forgotten. Of the three replicas of a
# key one had missed the last write, being cut off; when a second one forgets it and is asked together with the first,
# both say what was there before.
#
# What to look at: who votes how soon after a restart, and from whom it has taken over what it lacks by then.
name: forgetful-restarts
tags: [machines, network, general]
story: >
  Machines restart with empty memory, one after the other, while others are cut off for a while. If one owner misses a
  write, only two have it. If one of them then loses its memory, it must catch up before it votes.

network:
  latency: { kind: lognormal, median: 2ms, p99: 10ms }

workload:
  clients: 5
  operations: 26
  keys: 2
  mix: { get: 6, set: 4 }

faults:
  - { kind: crash, count: 4..6, lasts: 5ms..50ms }
  - { kind: partition, shape: [isolate-one], count: 10..14, lasts: 200ms..500ms }

budget: { forgetting: 1, catchUp: 1s }
swarm: false

phases: { safety: 7s, settle: 4s, audit: 2s }
