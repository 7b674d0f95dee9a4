# yaml-language-server: $schema=./scenario.schema.json

# The recommended scenario for simulate(). It has a fault for each outcome of each call: to the cache, to the
# origin, to the export of a program, or from one program to another. Programs get no origin.
#
# What a service gets wrong: it retries a write that has taken effect, relies on a cleanup that can fail
# too, or acts on a result that arrived late.
#
# What to look at: the faults that remain in the timeline of the failure, and the calls that follow them.
name: every-call
tags: [network, machines, scripts]
story: >
  Any call and any query of the origin may fail, lose its response or be late. The assertions of a script must hold
  anyway.

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

origin: {}

# Only a campaign uses this workload. A script makes its own calls.
workload: { clients: 4, operations: 20, keys: 3 }

# The shortest crash or outage hits one call, and spares an immediate retry.
faults:
  - { kind: crash, count: 1..3, lasts: 0.001ms..2s }
  - { kind: partition, shape: [halves, isolate-one, bridge, one-way], count: 1..3, lasts: 500ms..4s }
  - { kind: pause, count: 1..3, lasts: 1ms..3s }
  - { kind: origin-outage, count: 0..2, lasts: 0.001ms..2s }
  - { kind: origin-outage, queries: hang, count: 0..1, lasts: 1ms..3s }
  - { kind: aimed, effect: [fail, lose, delay], count: 0..2, lasts: 1ms..3s }

# With an origin, the budget is not enforced by default.
budget: { enforced: true, catchUp: 2s }

phases: { safety: 8s, settle: 5s, audit: 3s }
