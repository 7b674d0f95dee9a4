# yaml-language-server: $schema=../scenario.schema.json

# Each cut is shorter than an election timeout. Only the one that stays needs a new leader.
name: one-way
story: Messages get through in one direction only, first for a moment and then for good.
workload: { clients: 3, operations: 8, keys: 2 }
faults: [{ kind: partition, shape: [one-way], count: 1, lasts: 20ms..100ms }]
phases: { safety: 3s, settle: 2s, audit: 2s }
