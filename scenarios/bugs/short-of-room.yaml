# yaml-language-server: $schema=../scenario.schema.json

# Nodes have room for three keys. When they hold two, what was deleted goes long before its grace is over, which is an hour. n3
# is the first owner of both keys and sees to that, while what n1 has sent to n2 is still under way.
name: short-of-room
story: Clients set and delete two keys, more than half of what a machine has room for, while one link is slow now and then.
cluster: { machines: 3, replication: 3 }
network: { latency: { kind: lognormal, median: 1ms, p99: 4ms } }
workload:
  clients: 6
  operations: 30
  keys: [k1, k4]
  mix: { get: 6, set: 2, delete: 2 }
  gap: 10ms..40ms
  deadline: 500ms
faults:
  - { kind: slow-link, from: n1, to: n2, factor: 300..900, count: 4..6, lasts: 100ms..300ms }

timing: { expiryMs: 10ms, repairMs: 1s, retryMs: 10ms }
thresholds: { recordsMax: 3 }
swarm: false
# A machine that has missed something finds out when it compares its records, once a second, and one answer may be late.
phases: { safety: 1s, settle: 2500ms, audit: 700ms }
