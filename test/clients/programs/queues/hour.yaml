name: hour
story: Nothing happens for an hour.
workload: { clients: 1, operations: 1 }
phases: { safety: 1s, settle: 3600s, audit: 2s }
