# yaml-language-server: $schema=../../scenarios/scenario.schema.json
name: stalls
story: >
  Workers are killed in the middle of their jobs. BullMQ's locks last 30 s, and it looks for stalled jobs every 30 s.

cluster:
  machines: [api, worker-1, worker-2, queue, bank, clients]

workload: { clients: 3, operations: 20 }

faults:
  - { kind: crash, among: [worker-1, worker-2], count: 3..5, lasts: 200ms..1s }

phases: { safety: 8s, settle: 100s, audit: 3s }
