# yaml-language-server: $schema=./scenario.schema.json

# A switch stands still while it learns its routes anew; a virtual machine is moved to another host; a proxy stops
# reading. Nothing is lost: everything that was sent is kept somewhere, and when the way is free again it arrives all
# at once, in its order, seconds late. Sometimes it happens to one machine after the other, and ends for them in
# another order, so that what each of them knows is of another moment.
#
# What a system gets wrong: a write that was given up as failed is only late; it comes out of the clog after newer ones
# and undoes them, or brings a deleted key back. A request that was sent again comes twice. An answer that is two
# seconds old is taken for the present, because no answer to the newer question has come. The flood itself is a
# load that no test had.
#
# What to look at: the `held up` messages in the trace and what arrives at the instant when a clog ends; a value that
# reappears at that instant; reads that are answered with what was true before the clog.
name: clogged-then-released
tags: [network, general]
story: >
  Links are clogged for a while, and then all held messages arrive at once, seconds late. Late messages must not undo
  newer changes.

cluster: { machines: 5, replication: 3 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 15ms }

workload:
  clients: 5
  operations: 20
  keys: 2
  mix: { get: 5, set: 5, delete: 1 }
  bursts: 50%

faults:
  - { kind: clog, count: 2..4, lasts: 300ms..3s }
  - { kind: swizzle-clog, count: 1..2, lasts: 1s..4s }

phases: { safety: 10s, settle: 5s, audit: 3s }
