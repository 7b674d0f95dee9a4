# yaml-language-server: $schema=./scenario.schema.json

# Two teams have the same alert on their screens, and both replace machines. Neither knows of the other, and one of them closes
# the terminal before there is an answer. Meanwhile machines restart, and some hear of nothing for a while.
#
# What a cache gets wrong: two changes are decided at once, and half of the machines believe in each. A voter restarts, and votes
# again for something else. A machine gives its records to a new owner, forgets them, and counts all the same. A change
# that nobody waits for any more is never completed. Who was cut off asks the former owners, and they answer.
#
# What to look at: "refused-vote" and "finished-change" among the probes, and who proposes which members in which epoch.
name: rival-operators
tags: [members, features]
story: >
  Several operators replace machines at the same moment, and some do not wait for the end. Machines restart or are cut off at
  any step of these changes. In the end all must know the same members, and every answer must be right.

worlds: small
weight: 8

cluster: { machines: 6, spares: 4, replication: 3 }

network:
  latency: { kind: lognormal, median: 1ms, p99: 8ms }

workload:
  clients: 8
  operations: 13
  keys: 8
  mix: { get: 5, set: 5 }
  begins: 2500ms
  gap: 1ms..80ms
  bursts: 30%

changes:
  - { add: [s1, s2], drain: [n1, n2], at: 2500ms..2800ms, givesUp: { after: 1ms..40ms, share: 50% } }
  - { add: [s3], drain: [n3, n4], meanwhile: 0ms..8ms, givesUp: { after: 1ms..40ms, share: 50% } }
  - { add: [s4], drain: [n5], asks: n6, meanwhile: 0ms..80ms, givesUp: { after: 1ms..40ms, share: 50% } }

faults:
  # Some have restarted. So a change waits until they have all that they own, and meanwhile another one is decided.
  - { kind: crash, count: 0..5, lasts: 1ms..10ms, between: 0ms..2s }
  # Who has voted, or given its records, forgets it.
  - { kind: crash, count: 0..3, lasts: 1ms..10ms, when: { sends: vote-reply, number: 1..3, within: 3s } }
  - { kind: crash, count: 0..3, lasts: 1ms..10ms, when: { sends: pull-reply, number: 1..4, within: 3s } }
  # Who carries out a change is gone: before or after the others have voted, or once they know what was decided.
  - {
      kind: crash,
      count: 0..16,
      lasts: 1ms..300ms,
      when: { sends: [vote, take-over, inform], number: 1..14, within: 3s },
    }
  # Who has voted hears nothing more of the change, and is back with the old members in mind.
  - {
      kind: partition,
      shape: isolate-one,
      count: 0..3,
      lasts: 20ms..500ms,
      when: { receives: vote, sends: [vote, vote-reply], number: 1..3, within: 3s },
    }
  # Who is asked for the last change has to complete the first one, and is cut off. The others do both, and make another one.
  - {
      kind: partition,
      shape: isolate-one,
      among: n6,
      count: 0..1,
      lasts: 300ms..1500ms,
      when: { reaches: configuration changing, number: 1, within: 3s },
    }
  - { kind: loss, share: 10%..60%, count: 0..2, between: 2500ms..2800ms, lasts: 20ms..300ms }
  # New owners are slow to take over.
  - { kind: slow-link, to: s1, factor: 10..300, count: 0..4, between: 2500ms..3s, lasts: 50ms..400ms }
  - { kind: slow-link, factor: 10..300, count: 0..4, between: 2500ms..3s, lasts: 50ms..400ms }

thresholds: { versionsPerPull: 2, charactersPerPage: 1 }

budget: { forgetting: 1, catchUp: 400ms }

phases: { safety: 4500ms, settle: 5s, audit: 1200ms }
