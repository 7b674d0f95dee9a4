# yaml-language-server: $schema=./scenario.schema.json

# One cable is bad, in one direction: what goes that way is many times slower, and some of it is damaged or lost.
# Everything else is well, the same two machines talk quickly the other way, and whoever asks "are you there" over
# another path hears "yes". Such a link is found last, because every machine is healthy.
#
# What a system gets wrong: requests arrive at once and their answers crawl, so the sender asks again and again and
# the work is done many times. A machine is declared dead by one peer and alive by all the others, and they act on
# both. The old answer that crawls in at last is taken for the new one. Whoever waits for all replicas waits for this
# one link.
#
# What to look at: which of two machines sees the other as slow; operations that end at their deadline although a
# majority is a few milliseconds away; and writes of the slow direction that arrive after newer ones.
name: gray-link
tags: [network, general]
story: >
  One link is slow, loses messages and damages them, in one direction only, while both of its machines are healthy.
  The others are a majority and must not wait for it, and late messages must do no harm.

network:
  latency: { kind: lognormal, median: 2ms, p99: 15ms }

workload:
  clients: 4
  operations: 25
  keys: 2
  bursts: 50%

faults:
  - { kind: slow-link, factor: 20..1000, count: 2..4, lasts: 1s..4s }
  - { kind: corrupt, share: 5%..50%, from: n1, to: n2, count: 0..2, lasts: 1s..3s }
  - { kind: loss, share: 5%..50%, from: n2, to: n3, count: 0..2, lasts: 1s..3s }

phases: { safety: 10s, settle: 5s, audit: 3s }
