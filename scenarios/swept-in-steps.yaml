# yaml-language-server: $schema=./scenario.schema.json

# Keys end all the time: they expire, or are deleted. A machine clears away what is left of them in small steps, a few at a time,
# and sooner while it has little room. Meanwhile clients write the same keys again, machines are away, and one leaves the cluster.
#
# What a cache gets wrong: a step that is interrupted does not go on where it was, and passes over some keys for ever. What a
# machine that was away has not confirmed holds up all others.
#
# What to look at: which keys a machine still holds when the run ends, and who had confirmed that they have ended.
name: swept-in-steps
tags: [machines, members, features]
story: >
  Many keys expire or are deleted, and machines clear them away in small steps, while clients write some of them again. Soon after
  the last one has ended, nothing may be left of them.

worlds: small
weight: 3

cluster: { machines: 4, replication: 3 }

network: { latency: { kind: lognormal, median: 1ms, p99: 5ms } }

workload:
  clients: 6
  operations: 11
  keys: 18
  mix: { get: 1, set: 8, delete: 4, touch: 1, crowd: 1 }
  ttl: { lasts: 20ms..400ms, share: 70% }
  gap: 20ms..200ms

changes:
  - { drain: [n4], at: 100ms..1s }

faults:
  - { kind: partition, shape: [isolate-one, one-way], count: 0..3, lasts: 100ms..800ms }
  - { kind: pause, count: 0..1, lasts: 100ms..800ms }
  - { kind: crash, count: 0..1, lasts: 20ms..500ms }

timing: { graceMs: 2s, expiryMs: 400ms, repairMs: 300ms }
thresholds: { recordsMax: 150, shortPercent: 50 }

phases: { safety: 2s, settle: 4s, audit: 1101ms }
