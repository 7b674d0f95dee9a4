/**
 * The simple cases that need two or three faults in a certain order. Each starts in a healthy cluster, and may leave faults active:
 * the caller heals them, and reads from every node.
 */
import type { Fault } from "../../world/faults/index.ts";
import type { CaseSequence } from "../../world/faults/simple-case.ts";
import { cutOf, oneWayCutOf, UNTIMED } from "./case-faults.ts";
import { BRIEF_MS, type CaseSteps, LASTING_MS, type Steps } from "./case-steps.ts";

/** `target` has the role of the case. One of `target` and `peer` is the leader, and `other` is another follower. */
type Machines = Readonly<Record<"leader" | "target" | "peer" | "other", string>>;
type Sequence = (run: CaseSteps, machines: Machines) => Steps;

/** Enough time for a request, a sync and the response. */
const EXCHANGE_MS = 2 * BRIEF_MS;

const isolation = (run: CaseSteps, machine: string): Fault => cutOf(machine, run.allBut(machine));

function cutOff(run: CaseSteps, machine: string): void {
  run.inject([isolation(run, machine)]);
  run.demandWithout(machine);
}

/** Cuts off `outsider` and restarts other machines. One that has no journal may take long to recover, so it counts as absent. */
function* cutOffAndRestart(run: CaseSteps, outsider: string, machines: string[]): Steps {
  yield* run.restart(machines, [isolation(run, outsider)]);
  run.demandWithout(outsider, ...(run.simulation.budget.isDurable ? [] : machines));
}

/** The restarted machines may have forgotten a lease that the target still uses. */
const othersRestart: Sequence = function* (run, { target, peer, other }) {
  yield* cutOffAndRestart(run, target, [peer, other]);
  yield run.atEach([peer], "write");
  run.call("read", target);
  yield run.sleep(BRIEF_MS);
};

/** Nobody notices the cut, so only a retry repairs its losses. If leadership follows the load, each leader in turn is cut off. */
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

/** A write needs the target's bad disk for its majority. The target then loses power, and the only other copy is cut off. */
const badDisk = (faultOf: (machine: string) => Fault): Sequence =>
  function* (run, { leader, target, peer, other }) {
    run.inject([isolation(run, other), faultOf(target)]);
    run.isDemanding = false;
    yield run.atEach([leader], "write", { deadlineMs: LASTING_MS });
    yield* cutOffAndRestart(run, peer, [target]);
    yield run.atEach([target, other], "read");
  };

/** A follower gets no response to its write, and still retries it after a newer write, when the leader has lost its office or memory. */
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

/** A TTL must not start again when the nodes replay their logs. */
const expiry: Sequence = function* (run, { leader }) {
  // Nodes stop serving a value early, by the skew that their clocks may have. A revived value must outlast that and an election.
  const ttlMs = (run.simulation.plan.clockSkewMs ?? 0) + 2 * LASTING_MS;
  yield run.atEach([leader], "write", { ttlMs });
  yield run.sleep(ttlMs + BRIEF_MS);
  yield* run.restart(run.members);
};

export const SEQUENCE_STEPS: Readonly<Record<CaseSequence, Sequence>> = {
  "others-restart": othersRestart,
  "brief-cut": briefCut,
  "full-disk": badDisk((machine) => ({ kind: "full-disk", ...UNTIMED, machine })),
  "sync-failure": badDisk((machine) => ({ kind: "sync-failure", ...UNTIMED, machine, share: 1 })),
  "slow-disk": badDisk((machine) => ({ kind: "slow-disk", ...UNTIMED, machine, factor: 200 })),
  "late-retry": lateRetry(false),
  "restart-in-retry": lateRetry(true),
  expiry,
};
