# yaml-language-server: $schema=./scenario.schema.json

# NTP finds that a machine has been slow for days and steps its clock; an administrator mistypes the time; a
# virtual machine is resumed and catches up. For a second or two one wall clock is ahead of the others by up to
# 150 ms, and then it is set right again, which is a jump of its own.
#
# What a system gets wrong: the machine whose clock jumped stamps a value that it is given now as if it were given
# later, so the value lives on elsewhere when its time is over. Or it takes the newest copies for expired, drops
# them, and an older one comes to light. Timers that wait for a wall time all ring at once.
#
# What to look at: which machine wrote the value that was served too late, and what its clock showed then. The
# budget says how far clocks may be apart, and the system is told: a sound cache stops serving a value that much
# before its time is over. A miss shortly before the end is the price, and allowed.
name: clock-jump-forward
tags: [clocks, general]
story: >
  The wall clock of a machine jumps forward and later back, while values live between 400 ms and 2 s. A system that
  stamps values by one clock and checks them by another returns expired values.

network:
  latency: { kind: lognormal, median: 3ms, p99: 20ms }

workload:
  clients: 5
  operations: 24
  keys: 3
  mix: { get: 6, set: 3, delete: 1 }
  bursts: 60%
  ttl: { lasts: 400ms..2s, share: 85%, aimed: 60% }

faults:
  - { kind: clock-jump, direction: forward, by: 30ms..150ms, count: 2..4, lasts: 500ms..3s }

budget: { clockSkew: 150ms }

phases: { safety: 9s, settle: 4s, audit: 3s }
