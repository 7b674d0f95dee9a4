name: reboot-loop
story: As crash-loop, but the whole machine stops each time, so its connections are reset.

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }
  loss: 3%

workload:
  clients: 4
  operations: 28
  keys: 4
  bursts: 60%

faults:
  - {
      kind: crash-loop,
      stops: machine,
      count: 1,
      lasts: 1500ms..3s,
      up: 20ms..600ms,
      down: 50ms..400ms,
      between: 0s..6s,
    }
  - {
      kind: crash-at,
      stops: machine,
      count: 1..3,
      lasts: 300ms..1s,
      afterEvents: 1..60,
      between: 8500ms..14s,
    }

budget: { forgetting: 1, catchUp: 2s }

phases: { safety: 14s, settle: 5s, audit: 3s }
