# yaml-language-server: $schema=./scenario.schema.json

# Power does not fail between operations, it fails inside of them: after the version was chosen and before it was
# sent, after a replica stored and before it confirmed, after a majority confirmed and before the client heard.
# Each of these moments lasts microseconds, so a machine that dies at random hardly ever hits them. Here machines
# die exactly there: at crash points named in the cache's own code.
#
# What a cache gets wrong: it treats a write as all or nothing. One copy of a set that its client never heard of
# lies on one machine; the next reader may see it and the one after that may not. A coordinator that comes back
# numbers its writes from the start and reuses a version. A page of a repair was taken over and is never asked for
# again.
#
# What to look at: "hook.crashpoint" in the event log says where the machine died. The operation that it was
# serving is indeterminate: follow its value through the reads that come after.
name: worst-moment
tags: [machines, features]
story: >
  Machines crash in the middle of their own code, between two steps that belong together, and restart with empty
  memory. Each operation must have happened completely or not at all.

cluster: { machines: 4, replication: 3 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 4
  operations: 26
  keys: 3
  bursts: 60%

faults:
  - { kind: crash-point, count: 3..6, lasts: 500ms..2s, hits: 1..4 }

budget: { forgetting: 1, catchUp: 2s }

phases: { safety: 15s, settle: 5s, audit: 3s }
