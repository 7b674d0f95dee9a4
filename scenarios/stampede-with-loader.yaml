# yaml-language-server: $schema=./scenario.schema.json

# The cache stands in front of something slow, and the keys that everybody wants expire all the time. Whoever finds
# nothing loads the value and stores it. Now and then somebody changes the truth itself, deletes the key or touches a
# value to keep it, while loads are under way; machines crash amid a load, and links are slow.
#
# What a cache gets wrong: all who miss at the same moment load the same thing (the stampede). A load that took its time
# stores what is outdated over what was set or deleted meanwhile. Whoever waited for somebody else's load is given what
# had been deleted before it asked. A touch brings back a value whose time was over, over the one that was loaded
# instead. And a machine that cannot read the key stores what it has loaded, over whatever is there.
#
# What to look at: two loads of a key at a time on one machine (`single-flight`), values that come back
# (`linearizable`), values that live too long (`no-expired-hit`).
name: stampede-with-loader
tags: [features]
story: >
  Popular keys expire again and again in front of a slow source, and all clients load them at once. Each machine must
  load a key once, and no load may overwrite a newer set or delete.

network:
  latency: { kind: lognormal, median: 5ms, p99: 60ms }
  loss: 2%

workload:
  clients: 8
  operations: 17
  keys: 2
  mix: { get: 3, set: 1, delete: 1, touch: 2, getOrLoad: 8 }
  ttl: { lasts: 50ms..1500ms }
  loads: 5ms..200ms
  bursts: 80%

faults:
  - { kind: crash, count: 0..2, lasts: 200ms..1s }
  - { kind: partition, count: 0..1, lasts: 300ms..2s }
  - { kind: slow-link, count: 0..2, lasts: 300ms..2s }

phases: { safety: 10s, settle: 5s, audit: 3s }
