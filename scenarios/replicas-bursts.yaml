# yaml-language-server: $schema=./scenario.schema.json

# For a Node.js program that runs on several machines. Short faults hit the steps that break a machine's routine, such as a vote or
# the first message of a new leader. Recovering takes more such steps, so the faults come in bursts, several within one election.
#
# What a service gets wrong: it forgets a promise in a restart, or takes an answer from an earlier round for one of the present round.
#
# What to look at: the faults that remain after shrinking, and the steps that they hit.
name: replicas-bursts
tags: [network, machines, disks, replicas]
story: >
  Whenever replicas do something unusual, links break, messages are held and machines restart at once. They must agree all the same.

cluster: { machines: 3, replication: 3, durability: journal, transport: connections }

network:
  latency: { kind: lognormal, median: 2ms, p99: 20ms }

# An operation costs as much CPU time as an election. All of so few may fail, and the final reads then show that the service works.
workload: { clients: 3, operations: 6, keys: 1, begins: 400ms, gap: 900ms..1300ms, bursts: 0% }

faults:
  - { kind: aimed, target: unusual, effect: cut, share: 5%..20%, each: 150ms..1s, count: 1..2, lasts: 8s }
  - {
      kind: aimed,
      target: unusual,
      effect: [clog, clog-in],
      on: [self, receiver],
      share: 4%..16%,
      each: 300ms..1s,
      count: 1..2,
      lasts: 8s,
    }
  - {
      kind: aimed,
      target: unusual,
      effect: [crash, power-cut],
      share: 5%..20%,
      each: 1ms..50ms,
      count: 1,
      lasts: 7900ms,
      between: 100ms..8s,
    }
  - {
      kind: aimed,
      target: unusual,
      effect: power-cut,
      on: [receiver, replicas],
      share: 1%..4%,
      each: 1ms..300ms,
      count: 0..1,
      lasts: 7900ms,
      between: 100ms..8s,
    }

swarm: false

weight: 4

phases: { safety: 8s, settle: 5s, earlyAudit: 1s, audit: 2s }
