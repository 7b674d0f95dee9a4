/**
 * The simple cases that need two or three faults in a certain order. Each starts in a healthy cluster, and
 * may leave faults active: the caller heals them, and reads from every node.
 */
import { notApplicable } from "../../contract/account.ts";
import type { Fault } from "../../world/faults/index.ts";
import type { CaseSequence } from "../../world/faults/simple-case.ts";
import { cutOf, oneWayCutOf, recordMessagesTo, UNTIMED } from "./case-faults.ts";
import { BRIEF_MS, type CaseSteps, LASTING_MS, type Steps } from "./case-steps.ts";

/**
 * `target` has the role of the case. One of `target` and `peer` is the leader, and `other` is another
 * follower.
 */
type Machines = Readonly<Record<"leader" | "target" | "peer" | "other", string>>;
type Sequence = (run: CaseSteps, machines: Machines) => Steps;

/** Enough time for a request, a sync and the response. */
const EXCHANGE_MS = 2 * BRIEF_MS;
/** More writes than usually fit into one batch, or lie between two snapshots. */
const BACKLOG_LENGTH = 130;
const FEW = 6;

const otherKey = ({ term }: CaseSteps): { key: string } => ({ key: `${term.key}-other` });
const isolation = (run: CaseSteps, machine: string): Fault => cutOf(machine, run.allBut(machine));

function cutOff(run: CaseSteps, machine: string, ...kept: Fault[]): void {
  run.inject([isolation(run, machine), ...kept]);
  run.demandWithout(machine);
}

/**
 * Cuts off `outsider` and restarts other machines. One that has no journal may take long to recover, so it
 * counts as absent.
 */
function* cutOffAndRestart(run: CaseSteps, outsider: string, machines: string[], ...kept: Fault[]): Steps {
  yield* run.restart(machines, [isolation(run, outsider), ...kept]);
  run.demandWithout(outsider, ...(run.simulation.budget.isDurable ? [] : machines));
}

/**
 * Completes a write, and then sends a read to the machine that is cut off, without waiting for its response.
 */
function* overwrite(run: CaseSteps, writer: string, outsider: string): Steps {
  // A program rejects a write that comes before the election, and the retry would come after the old lease
  // has ended.
  if (run.simulation.system.machines) yield* run.waitWhile(() => run.findLeader() === outsider, LASTING_MS);
  yield run.atEach([writer], "write");
  run.call("read", outsider);
  yield run.sleep(BRIEF_MS);
}

function* writeRepeatedly(run: CaseSteps, machine: string, count: number): Steps {
  for (let index = 0; index < count; index++) yield run.atEach([machine], "write");
}

/**
 * Makes `heir` the only up-to-date follower by writing another key, cuts off the leader, and reads from the
 * rest.
 */
function* failOverTo(run: CaseSteps, heir: string): Steps {
  const known = run.findLeader();
  const leader = known === undefined || known === heir ? (run.allBut(heir)[0] as string) : known;
  cutOff(run, run.allBut(leader, heir)[0] as string);
  run.isDemanding = false; // The other key may need the machine that is cut off.
  yield run.atEach([leader], "write", { ...otherKey(run), deadlineMs: LASTING_MS });
  cutOff(run, leader);
  yield run.atEach(run.allBut(leader), "read");
}

/** The restarted machines may have forgotten a lease that the target still uses. */
const othersRestart: Sequence = function* (run, { target, peer, other }) {
  yield* cutOffAndRestart(run, target, [peer, other]);
  yield* overwrite(run, peer, target);
};

/** Responses from before the cut must neither confirm a later read nor start a lease. */
const lateResponses: Sequence = function* (run, { target, peer }) {
  const sent = recordMessagesTo(run.simulation, run.stage, target);
  const held = run.allBut(target).map((from): Fault => ({ kind: "clog", ...UNTIMED, from, to: target }));
  run.inject(held);
  for (let ms = 0; ms < LASTING_MS && sent.size === 0; ms += EXCHANGE_MS) {
    run.call("read", target);
    yield run.sleep(EXCHANGE_MS);
  }
  run.requires(sent.size > 0, "no response was sent to the node");
  yield run.sleep(BRIEF_MS);
  cutOff(run, target, ...held);
  yield* overwrite(run, peer, target);
  run.inject([oneWayCutOf([target], run.allBut(target))]);
  yield run.sleep(0);
  cutOff(run, target);
  yield run.sleep(BRIEF_MS);
  yield run.atEach([peer], "read");
  run.call("read", target);
  yield run.sleep(BRIEF_MS);
};

/**
 * A candidate is already waiting when the voter restarts, so it can win while the lease of the old leader
 * still runs.
 */
const voterRestarts: Sequence = function* (run, { leader, peer: voter, other: candidate }) {
  const sent = recordMessagesTo(run.simulation, run.stage, voter);
  // A request on a connection cannot be copied. So a program's candidate is paused, and its overdue timer
  // fires after the restart.
  const pause: Fault = { kind: "pause", ...UNTIMED, machine: candidate };
  const paused = run.simulation.system.machines ? [pause] : [];
  run.inject([cutOf(leader, [candidate]), ...paused]);
  run.call("read", candidate);
  yield run.sleep(LASTING_MS);
  run.requires(run.findLeader() === leader, "the leader changed before the fault");
  yield* cutOffAndRestart(run, leader, [voter], ...paused);
  run.lift(1);
  sent.get(candidate)?.forEach((message) => message.deliverCopy?.());
  yield* overwrite(run, candidate, leader);
};

/**
 * Nobody notices the cut, so only a retry repairs its losses. If leadership follows the load, each leader in
 * turn is cut off.
 */
const briefCut: Sequence = function* (run, { leader, target }) {
  for (const machine of target === leader ? [leader, ...run.allBut(leader)] : [target]) {
    if (machine !== target) yield* run.readUntilNewLeader(machine);
    if (machine !== target && run.findLeader() !== machine) return;
    run.inject([isolation(run, machine)]);
    run.call("write", machine === target ? leader : machine);
    yield run.sleep(EXCHANGE_MS);
    run.lift();
    yield run.atEach([machine], "read");
  }
};

/**
 * A write needs the target's bad disk for its majority. The target then loses power, and the only other copy
 * is cut off. If the write is not acknowledged, the partition alone may have blocked it, as under a protocol
 * that waits for all replicas. So a variant without the partition follows.
 */
const badDisk = (faultOf: (machine: string) => Fault): Sequence =>
  function* (run, { leader, target, peer, other }) {
    const isAtLeader = target === leader;
    for (const isVariant of [false, true]) {
      const disk = run.simulation.world.disk(target);
      const { writeCount } = disk;
      let isAcknowledged = false;
      run.inject([...(isVariant ? [] : [isolation(run, other)]), faultOf(target)]);
      run.isDemanding = false;
      yield (resume) =>
        run.call("write", leader, { deadlineMs: LASTING_MS }, (hasSucceeded) => {
          isAcknowledged = hasSucceeded;
          resume();
        });
      if (isVariant) yield run.sleep(BRIEF_MS);
      const hasReached = disk.writeCount > writeCount;
      if (isVariant) run.requires(hasReached, "the write did not reach the bad disk");
      yield* cutOffAndRestart(run, peer, [target]);
      yield run.atEach([target, other], "read");
      if (isVariant || (isAcknowledged && hasReached)) return;
      yield* run.heal(target);
      leader = run.findLeader() ?? leader;
      const [follower = leader, third = follower] = run.allBut(leader);
      [target, peer, other] = isAtLeader ? [leader, follower, third] : [follower, leader, third];
    }
  };

/**
 * A follower gets no response to its write, and still retries it after a newer write, when the leader has
 * lost its office or memory.
 */
const lateRetry = (restarts: boolean): Sequence =>
  function* (run, { leader, peer, other }) {
    let hasEnded = false;
    run.inject([oneWayCutOf(run.allBut(peer), [peer])]);
    run.isDemanding = false;
    run.call("write", peer, { deadlineMs: 4 * LASTING_MS }, () => void (hasEnded = true));
    yield run.sleep(LASTING_MS);
    yield run.atEach([leader], "read");
    yield run.atEach([leader], "write");
    if (restarts) yield* run.restart([leader, other], []);
    else cutOff(run, leader);
    yield* run.waitWhile(() => !hasEnded);
    yield run.atEach([other], "read");
  };

/**
 * A node that numbers its requests from 1 after each start must not have its new writes taken for duplicates.
 */
const ownWrites: Sequence = function* (run, { target, other }) {
  yield* writeRepeatedly(run, target, FEW);
  yield* run.restart([target]);
  for (let count = 0; count < FEW; count++) {
    yield run.atEach([target], "write");
    yield run.atEach([other], "read");
  }
};

/** A TTL must not start again when a follower catches up, or when the nodes replay their logs. */
const expiry: Sequence = function* (run, { leader, target }) {
  // Nodes stop serving a value early, by the skew that their clocks may have. A revived value must outlast
  // that and an election.
  const ttlMs = (run.simulation.plan.clockSkewMs ?? 0) + 2 * LASTING_MS;
  cutOff(run, target);
  yield run.atEach([leader], "write", { ttlMs });
  yield run.sleep(ttlMs + BRIEF_MS);
  yield* failOverTo(run, target);
  if (run.simulation.budget.isDurable) yield* run.restart(run.members, []);
};

/**
 * Two candidates that cannot reach each other get the leader's responses in lockstep, so both are one step
 * from winning the same term. When one has won, the voter restarts and gets the request of the other. The
 * network repeats that request, because a restarted voter may ignore candidates for a while.
 */
const twoCandidates: Sequence = function* (run, { leader: voter, peer, other }) {
  const sent = recordMessagesTo(run.simulation, run.stage, voter);
  const [apart, muted] = [cutOf(peer, [other]), oneWayCutOf([voter], [peer, other])];
  const held = [peer, other].map((from): Fault => ({ kind: "clog", ...UNTIMED, from, to: voter }));
  const hasWinner = (): boolean => (run.findLeader() ?? voter) !== voter;
  run.isDemanding = false;
  run.inject([apart, muted]);
  yield run.sleep(EXCHANGE_MS);
  sent.clear();
  for (let step = 0; step < 2 * FEW && !hasWinner(); step++) {
    const candidate = step % 2 === 0 ? peer : other;
    run.inject([apart, muted, ...held]);
    // A leader may ignore candidates for as long as it hears from them. A restart takes it out of office.
    if (step === 2) yield* run.restart([voter]);
    yield* run.waitWhile(() => !sent.has(peer) || !sent.has(other), candidate === peer ? LASTING_MS : 0);
    // Some protocols elect a leader only while a client is waiting.
    if (!sent.delete(candidate)) run.call("read", candidate);
    yield run.sleep(BRIEF_MS);
    run.inject([apart, ...held.toSpliced(step % 2, 1)]);
    yield run.sleep(0);
    run.inject([apart, ...held]);
    yield run.sleep(EXCHANGE_MS);
  }
  if (!run.requires(hasWinner(), "no candidate was elected")) return;
  const [winner, rival] = run.findLeader() === peer ? [peer, other] : [other, peer];
  const requests = sent.get(rival)?.slice() ?? [];
  yield* run.restart([voter], [isolation(run, winner), ...held]);
  run.inject([isolation(run, winner), ...held.toSpliced(rival === peer ? 0 : 1, 1)]);
  for (let ms = 0; ms < LASTING_MS && run.findLeader() === winner; ms += EXCHANGE_MS) {
    for (const request of requests) request.deliverCopy?.();
    yield run.sleep(EXCHANGE_MS);
  }
  yield run.atEach([rival], "write");
  run.inject([isolation(run, rival)]);
  yield run.atEach([winner], "read");
};

const longBacklog: Sequence = function* (run, { leader, target }) {
  cutOff(run, target);
  // A policy that needs the target would let each of the writes time out.
  run.requires(run.isDemanding, "the policy cannot write without that node", notApplicable);
  yield* writeRepeatedly(run, leader, run.isDemanding ? BACKLOG_LENGTH : 1);
  yield* failOverTo(run, target);
};

/**
 * After a restart of all nodes, nobody knows where the logs diverge, so the old leader gets its whole log
 * again in batches.
 */
const divergedLog: Sequence = function* (run, { leader, peer }) {
  yield* writeRepeatedly(run, leader, BACKLOG_LENGTH);
  cutOff(run, leader);
  for (let count = 0; count < FEW; count++) run.call("write", leader, otherKey(run));
  yield run.atEach([peer], "write");
  yield* run.restart(run.members);
  yield run.atEach([peer], "read");
  yield* failOverTo(run, leader);
};

export const SEQUENCE_STEPS: Readonly<Record<CaseSequence, Sequence>> = {
  "others-restart": othersRestart,
  "late-responses": lateResponses,
  "voter-restarts": voterRestarts,
  "brief-cut": briefCut,
  "full-disk": badDisk((machine) => ({ kind: "full-disk", ...UNTIMED, machine })),
  "sync-failure": badDisk((machine) => ({ kind: "sync-failure", ...UNTIMED, machine, share: 1 })),
  "slow-disk": badDisk((machine) => ({ kind: "slow-disk", ...UNTIMED, machine, factor: 200 })),
  "late-retry": lateRetry(false),
  "restart-in-retry": lateRetry(true),
  "restart-in-writes": ownWrites,
  expiry,
  "restart-in-election": twoCandidates,
  "long-backlog": longBacklog,
  "diverged-log": divergedLog,
};
