# yaml-language-server: $schema=./scenario.schema.json

# A pod is moved to another node, a virtual machine is replaced. It is back under its own name at another address, and for
# a while DNS still names the old one, where nobody is: not even a refusal comes back from there. At times the name server
# does not answer either.
#
# What a system gets wrong: it looks a name up once, when it starts, and calls a dead address for ever. Or it waits for an
# answer from there before it calls anybody else. Or it takes the machine at the new address for a stranger.
#
# What to look at: how long the machine is missed after its restart: it knows the names of the others, and can call them.
name: stale-dns
tags: [connections, machines, general]
story: >
  Machines return at other addresses while DNS still names the old ones, and sometimes look-ups fail. The nodes must
  find each other again without help.

cluster: { machines: 5, replication: 3, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 5
  operations: 20
  keys: 3

faults:
  - { kind: stale-dns, count: 1..3, lasts: 1s..4s }
  - { kind: dns-failure, count: 0..2, lasts: 1s..4s }

phases: { safety: 15s, settle: 5s, audit: 3s }
