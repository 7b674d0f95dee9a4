# yaml-language-server: $schema=./scenario.schema.json

# As failover-time, for a policy that finds a silent primary by pings. A primary that is only cut off would go on acknowledging
# writes, so here it stands still.
#
# What a cache gets wrong: it fails over, but later than its policy says.
#
# What to look at: the run with the longest gap, from the start of the pause to the first acknowledged write.
name: primary-failover-time
tags: [machines, features]
story: >
  One machine of three stands still for eight seconds while clients keep writing. The others must take over its keys as soon
  as their policy says.

network:
  latency: { kind: constant, delay: 1ms }

workload:
  {
    clients: 3,
    operations: 48,
    keys: 1,
    mix: { set: 1 },
    begins: 500ms,
    gap: 200ms,
    bursts: 0%,
    deadline: 200ms,
  }

swarm: false
detours: { share: 0% }

faults:
  - { kind: pause, count: 1, lasts: 8s, between: 1s..11s }

phases: { safety: 11s, settle: 5s, audit: 1s }

expect:
  # Three rounds of pings, the takeover, and the time until the next write.
  - failover-gap <= 6300ms for async-primary
