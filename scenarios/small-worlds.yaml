# yaml-language-server: $schema=./scenario.schema.json

# Some defects need two or three things at once: more records than fit on a page while a machine catches up, a second
# change of members during the first, a crash between the confirmation of a write and the end of its quorum. Here each
# of them is common. Pages, buffers and periods are small, clients do everything that the cache offers, and faults wait
# for a step of the protocol.
#
# What a cache gets wrong: the second page. A machine that restarts while it catches up, and then votes. A near copy whose
# invalidation was lost. A lock that two hold for a moment.
#
# What to look at: "settings" in the summary of a plan, and for which step a fault has waited.
name: small-worlds
tags: [everything, machines, members, features]
story: >
  Limits and periods of the cache are small, and faults happen right after steps of its protocol. Clients use everything that
  the cache can do. Every answer must be right.

worlds: small
weight: 8

cluster: { machines: 5, spares: 3, replication: 3 }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

workload:
  clients: 8
  operations: 13
  keys: 4
  mix: { get: 5, set: 5, delete: 1, compareAndSet: 2, touch: 1, getOrLoad: 1, others: 5 }
  bursts: 50%
  waitForOthers: 100ms
  impatient: 10%
  ttl: { lasts: 50ms..3s, share: 30% }

changes:
  - { add: [s1], at: 500ms..4s, givesUp: { after: 1ms..100ms, share: 30% } }
  - { add: [s2], meanwhile: 0ms..50ms, givesUp: { after: 1ms..100ms, share: 30% } }
  - { drain: [n4], meanwhile: 0ms..50ms, givesUp: { after: 1ms..100ms, share: 30% } }
  - { add: [s3], meanwhile: 0ms..50ms, givesUp: { after: 1ms..100ms, share: 30% } }

faults:
  - { kind: crash, count: 0..5, lasts: 1ms..5ms }
  - { kind: crash, count: 0..5, lasts: 5ms..200ms }
  # Answers to one life are under way when the next one asks for something else.
  - { kind: crash-loop, count: 0..2, lasts: 300ms..600ms, up: 20ms..120ms, down: 1ms..3ms }
  # An owner dies once it has confirmed, or while others confirm, and is back before the write has enough confirmations.
  - {
      kind: crash,
      count: 0..6,
      lasts: 1ms..40ms,
      when:
        {
          sends: [store-reply, policy-reply],
          receives: [store-reply, policy-reply],
          number: 1..4,
          within: 3s,
        },
    }
  # It is a clog, because a `slow` fault may stay active during the liveness check, and then delay messages by more than the eighth
  # of the grace period that the policies tolerate.
  - {
      kind: clog,
      count: 0..4,
      lasts: 50ms..500ms,
      when: { receives: [store, policy], sends: [store, policy], number: 1..4, within: 3s },
    }
  # A machine dies while it catches up or takes over keys.
  - {
      kind: crash,
      count: 0..4,
      lasts: 20ms..200ms,
      when: { receives: [pull-reply], sends: [pull, pull-reply], number: 1..4, within: 3s },
    }
  # Whoever has given its records is gone, and others must do with what they have.
  - {
      kind: partition,
      shape: isolate-one,
      count: 0..3,
      lasts: 100ms..1s,
      when: { sends: pull-reply, number: 1..4, within: 3s },
    }
  # A machine stands still while members change, and knows of the first change only.
  - {
      kind: pause,
      count: 0..2,
      lasts: 100ms..1s,
      when: { reaches: configuration changing, number: 1..2, within: 5s },
    }
  # At any step.
  - {
      kind: crash,
      count: 0..4,
      lasts: 20ms..200ms,
      when: { sends: any, receives: any, reaches: any, number: 1..3, within: 3s },
    }
  # A message is lost on the way, and so are those after it.
  - {
      kind: partition,
      shape: isolate-one,
      count: 0..4,
      lasts: 20ms..500ms,
      when: { sends: any, number: 1..5, within: 3s },
    }
  - { kind: partition, shape: [halves, isolate-one, one-way], count: 0..10, lasts: 50ms..500ms }
  # Each majority has only one machine in common with the one before.
  - { kind: rolling-partition, period: 20ms..300ms, count: 0..2, lasts: 500ms..3s }
  # Whoever leads is cut off, and so is the next one, before the others have heard of it.
  - { kind: rolling-partition, period: 400ms..1500ms, count: 0..1, lasts: 2s..5s }
  - { kind: pause, count: 0..3, lasts: 20ms..500ms, when: { receives: any, reaches: any, within: 3s } }
  # A machine is away for so long that the others could have forgotten what they deleted meanwhile.
  - { kind: partition, shape: isolate-one, count: 0..1, lasts: 3s..6s }
  - { kind: loss, share: 5%..50%, count: 0..3, lasts: 100ms..2s }
  # What was answered long ago comes again, and what was sent last comes first.
  - { kind: duplicate, share: 5%..100%, count: 0..3, lasts: 100ms..3s }
  - { kind: reorder, share: 5%..100%, count: 0..3, lasts: 100ms..3s }
  - { kind: jitter, share: 5%..50%, by: 10ms..300ms, count: 0..2, lasts: 100ms..2s }

  - { kind: clock-offset, by: 5ms..40ms, count: 0..2 }
  - { kind: clock-jump, by: 5ms..40ms, count: 0..2, lasts: 100ms..1s }
  # The clock of a machine that is alone may be set back by any amount, and no value may live longer.
  - { kind: clock-jump, direction: backward, by: 5ms..3s, corrected: false, count: 0..3 }

budget: { forgetting: 1, catchUp: 1s, clockSkew: 80ms }

phases: { safety: 6s, settle: 5s, audit: 2s }
