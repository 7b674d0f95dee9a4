# yaml-language-server: $schema=./scenario.schema.json

# A garbage collection takes a second, a virtual machine is moved to another host, somebody attaches a debugger: the
# machine stands still, and does not know it. When it goes on, it carries on in the middle of whatever it was doing,
# with the answers, timers and requests of the whole pause waiting in its inbox.
#
# What a system gets wrong: it checked that a value was fresh, stood still, and returned it. It collected votes, stood
# still, and acted on them when others had long decided otherwise. Its timeouts all ring at once and it declares
# everybody dead. A request that its client gave up is carried out after the pause, as if it were new.
#
# What to look at: operations that were called on the paused machine just before or during the pause, and what the
# others did meanwhile. Half of the pauses begin while all clients act, so that they fall into the middle of writes.
# In the event log, "takes up what has waited" is where a pause ends for each message.
name: pause-primary
tags: [machines, general]
story: >
  Machines are paused for up to 1.5 s in the middle of their work, and then continue. What they knew before the pause
  is outdated, and they do not notice.

network:
  latency: { kind: lognormal, median: 4ms, p99: 25ms }

workload:
  clients: 5
  operations: 24
  keys: 2
  mix: { get: 6, set: 5, delete: 1 }
  bursts: 60%
  ttl: { lasts: 200ms..2s, share: 50%, aimed: 60% }

faults:
  - { kind: pause, count: 3..6, lasts: 100ms..1500ms }

phases: { safety: 9s, settle: 5s, audit: 3s }
