# yaml-language-server: $schema=./scenario.schema.json

# A machine has died, and somebody decides not to wait for it: a spare one takes its place. Much later the dead one
# comes back, with an old list of members in its head and an empty memory, and takes up where it left off.
#
# What a cache gets wrong: the newcomer copies from whoever is left, but not from enough of them, and a write that
# the dead machine and one other had confirmed is lost although a majority knew it. The old machine is believed when
# it returns: its "nothing there" counts, or it confirms writes that nobody will ever look for there.
#
# What to look at: from whom the newcomer has pulled before the change is complete; and what the machine that came
# back answers (that it is behind, then that it owns nothing).
name: replace-dead-node
tags: [members, features]
story: >
  A machine crashes, and a spare one replaces it. Later it returns without knowing this. Everything that it helped to
  confirm must survive without it.

cluster: { machines: 4, spares: 1, replication: 3 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 30ms }
  loss: 1%

workload:
  clients: 4
  operations: 28
  keys: 6
  bursts: 60%

changes:
  - { add: [s1], remove: [n2], at: 2s..7s }

faults:
  - { kind: crash, among: [n2], between: 1s..13s, count: 1, lasts: 4s..11s }
  - { kind: partition, shape: [isolate-one, random-split, halves], count: 0..2, lasts: 300ms..1500ms }
  - { kind: loss, share: 5%..40%, count: 0..2, lasts: 300ms..2s }
  - { kind: duplicate, share: 5%..40%, count: 0..1, lasts: 300ms..2s }
  - { kind: crash, among: [n1, n3, n4, s1], count: 0..2, lasts: 200ms..1s }

budget: { forgetting: 1, catchUp: 2s }

# Room is always short, so deleted records are forgotten within seconds, and nobody waits for a node that is gone.
timing: { expiryMs: 20ms, repairMs: 100ms }
thresholds: { shortPercent: 400 }

phases: { safety: 14s, settle: 6s, audit: 3s }
