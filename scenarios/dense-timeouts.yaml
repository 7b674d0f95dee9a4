# yaml-language-server: $schema=./scenario.schema.json

# For Node.js programs: a few percent of the messages between servers are late by seconds, so calls time out and take effect all
# the same. Later, messages are also lost, which hits the retries. That begins late, because a loss breaks the connection with its
# late messages. The clients are spared, and stop early enough for several retries. Other systems meet only the pause.
#
# What a service gets wrong: it accepts the result of an attempt that it has given up, or loses work that fails twice in a row.
#
# What to look at: which call arrived after its caller had timed out.
name: dense-timeouts
tags: [network, connections, dense]
story: >
  Messages arrive after their senders have given up, and connections break, again and again. Work must be done once all the same.

weight: 2

cluster: { machines: 3, replication: 3, durability: journal, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload: { clients: 4, operations: 14, keys: 2, begins: 500ms, bursts: 0%, gap: 150ms..450ms }

faults:
  - {
      kind: aimed,
      target: random,
      effect: delay,
      share: 2%..4%,
      each: 4s..6s,
      count: 1,
      lasts: 9500ms,
      between: 500ms..10s,
    }
  - {
      kind: aimed,
      target: random,
      effect: lose,
      share: 10%..20%,
      count: 1,
      lasts: 6500ms,
      between: 3500ms..10s,
    }
  - { kind: pause, count: 0..1, lasts: 1s..3s }

swarm: false

phases: { safety: 10s, settle: 5s, audit: 2s }
