# yaml-language-server: $schema=./scenario.schema.json

# The worst network for a lease: a grant uses up much of the lease on its way, and an invalidation arrives only after the lease has
# ended. Only the holder's own clock then ends a near copy, and frequent reads show when.
#
# What a cache gets wrong: it counts a lease from the arrival of the grant, or keeps a copy for a little longer than its lease.
#
# What to look at: when the reading node requested its latest lease, and when the write was acknowledged.
name: late-leases
tags: [network, features]
story: >
  Nodes keep reading near copies, while their leases arrive late and the invalidations later still. No copy may outlive its lease.

weight: 15

cluster: { machines: 6, replication: 1 }

network:
  latency: { kind: uniform, min: 1ms, max: 2ms }
  # Other messages overtake the late ones.
  reorder: 100%
  messages:
    # A fast read would see the new value while the grant is on its way, and drop the copy.
    read-reply: { latency: { kind: uniform, min: 88ms, max: 92ms } }
    watch-reply: { latency: { kind: uniform, min: 88ms, max: 92ms } }
    renew-reply: { latency: { kind: uniform, min: 88ms, max: 92ms } }
    invalidate: { latency: { kind: uniform, min: 200ms, max: 600ms } }

# A node drops its copy when it writes the key itself, so writes are rare.
workload: { clients: 6, operations: 23, keys: 1, mix: { near: 9, set: 1 }, think: 10ms..40ms }

swarm: false
phases: { safety: 3s, settle: 2500ms, audit: 1500ms }
