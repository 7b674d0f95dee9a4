# yaml-language-server: $schema=../scenario.schema.json

name: long-absence
story: One machine is cut off for a moment, and then for half a minute, while the others must make progress.
workload: { clients: 3, operations: 8, keys: 2 }
faults: [{ kind: partition, shape: [isolate-one], count: 1, lasts: 200ms..1s }]
phases: { safety: 3s, quorum: 30s, settle: 2s, audit: 2s }
