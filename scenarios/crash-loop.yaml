# yaml-language-server: $schema=./scenario.schema.json

# A bad release, a memory limit that is too low, a message that kills whoever reads it: a machine starts, lives for a
# moment, dies, and is started again, each time with empty memory and a new incarnation. And now and then a machine
# dies right between two of its events, in the middle of whatever it was doing.
#
# What a system gets wrong: each incarnation asks the others for everything, and crashes before the replies arrive.
# The next one mistakes them for its own. A vote of one incarnation still counts after the next has forgotten it.
# Peers that count errors ban the machine for good, or never notice, because it is up whenever they check.
#
# What to look at: the incarnation numbers in messages, and whether a reply to an earlier one is thrown away. The
# machine must not vote before it has caught up, however often it has to begin again; and when it stays up at last,
# it must get there.
name: crash-loop
tags: [machines, general]
story: >
  A machine crashes again and again, each time shortly after it restarted with empty memory. Answers of one life must
  not count for another, and the machine must catch up once it stays up.

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }
  loss: 3%

workload:
  clients: 4
  operations: 28
  keys: 4
  bursts: 60%

faults:
  - { kind: crash-loop, count: 1, lasts: 1500ms..3s, up: 20ms..600ms, down: 50ms..400ms, between: 0s..6s }
  - { kind: crash-at, count: 1..3, lasts: 300ms..1s, afterEvents: 1..60, between: 8500ms..14s }

budget: { forgetting: 1, catchUp: 2s }

phases: { safety: 14s, settle: 5s, audit: 3s }
