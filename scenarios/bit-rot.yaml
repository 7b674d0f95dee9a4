# yaml-language-server: $schema=./scenario.schema.json

# Flash ages, cables are bad, controllers have bugs: a bit that was safely on a disk is another one when it is read
# again, a year later, at a restart. The machine finds a record whose checksum does not match, somewhere in its
# journal, and nothing tells how many of those behind it had been confirmed.
#
# What a system gets wrong: it has no checksum and serves the value. It has one, drops the record, and votes with what
# is left: "I have nothing newer" from a machine that had. It cuts the journal off at the damage, as if it were a
# torn end, and has forgotten every confirmation behind it. Two such machines, one after the other, and an
# acknowledged write is gone though no machine ever lost its disk.
#
# What to look at: `BIT FLIPPED` and the `cache.disk.opened` after it, which must say `damaged`, and the pulls that
# follow: the machine must catch up before it votes, as if it had lost its memory. So the budget allows one such
# machine at a time. In between all lose power, and those with a whole journal must not wait.
name: bit-rot
tags: [disks, general]
story: >
  A bit flips on a disk, and the machine detects it when it restarts. It cannot know what it has lost, so it must
  catch up from the others before it votes again.

cluster: { durability: journal }

network:
  latency: { kind: lognormal, median: 2ms, p99: 15ms }
  loss: 15% # so that many a write is known to two machines only

workload:
  clients: 4
  operations: 28
  keys: 3
  bursts: 80%

faults:
  - { kind: bit-rot, count: 3..6, lasts: 50ms..300ms, between: 500ms..6s }
  - { kind: power-loss, count: 1, lasts: 100ms..500ms, between: 6200ms..8s }
  - { kind: bit-rot, count: 3..6, lasts: 50ms..300ms, between: 8200ms..14s }

budget: { forgetting: 1, catchUp: 4s }

phases: { safety: 14s, settle: 5s, audit: 3s }
