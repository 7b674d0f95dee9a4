/**
 * The simple cases that are sequences of faults, in the actions of the generated sequences. Saved plans name
 * them, so they must not change. Add none: improve the steps of `plan/draw/draw-sequence.ts` instead.
 *
 * Each starts in a healthy cluster, and may leave faults active: the caller heals them, and reads from every
 * node.
 */
import { notApplicable } from "../../contract/account.ts";
import type { Action, ActionOf, Role } from "../../world/faults/sequence.ts";
import type { CaseSequence } from "../../world/faults/simple-case.ts";
import type { ActionRunner } from "./action-runner.ts";
import { BRIEF_MS, EXCHANGE_MS, LASTING_MS, type Steps } from "./case-steps.ts";

type Sequence = (runner: ActionRunner) => Steps;

/** More writes than usually fit into one batch, or lie between two snapshots. */
const BACKLOG_LENGTH = 130;
const FEW = 6;

const cut = (node: Role): Action => ({ do: "cut", node });
const sleep = (ms: number): Action => ({ do: "sleep", ms });
const read = (node: Role, mode?: ActionOf<"read">["mode"]): Action => ({ do: "read", nodes: [node], mode });
const write = (node: Role, fields?: Partial<ActionOf<"write">>): Action => ({ do: "write", node, ...fields });
const fixed =
  (...actions: Action[]): Sequence =>
  (runner) =>
    runner.perform(...actions);

/** Responses from before the cut must neither confirm a later read nor start a lease. */
const lateResponses: Sequence = function* (runner) {
  const { run, cast } = runner;
  const messages = runner.messages.follow();
  const hasResponse = (): boolean => messages.sent.some(({ to }) => to === cast.target);
  yield* runner.perform({ do: "clog", node: "target", way: "in" });
  for (let ms = 0; ms < LASTING_MS && !hasResponse(); ms += EXCHANGE_MS)
    yield* runner.perform(read("target", "background"), sleep(EXCHANGE_MS));
  run.requires(hasResponse(), "no response was sent to the node");
  yield* runner.perform(
    sleep(BRIEF_MS),
    cut("target"),
    { do: "overwrite", node: "peer", stale: "target" },
    { do: "release" },
    sleep(BRIEF_MS),
    read("peer"),
    read("target", "background"),
    sleep(BRIEF_MS),
  );
};

/**
 * A candidate is already waiting when the voter restarts, so it can win while the lease of the old leader
 * still runs.
 */
const voterRestarts: Sequence = function* (runner) {
  const { run, cast } = runner;
  runner.messages.follow();
  yield* runner.perform({ do: "cut", node: "leader", from: "other" });
  // A request on a connection cannot be copied. So a program's candidate is paused, and its overdue timer
  // fires after the restart.
  if (run.simulation.system.machines) yield* runner.perform({ do: "pause", node: "other" });
  yield* runner.perform(read("other", "background"), sleep(LASTING_MS));
  run.requires(run.findLeader() === cast.leader, "the leader changed before the fault");
  yield* runner.perform(
    { do: "restart", nodes: ["peer"], cuts: "leader" },
    { do: "end", faults: "cpu" },
    { do: "repeat", from: "other", to: "peer" },
    { do: "overwrite", node: "other", stale: "leader" },
  );
};

/**
 * Nobody notices the cut, so only a retry repairs its losses. If leadership follows the load, each leader in
 * turn is cut off.
 */
const briefCut: Sequence = function* (runner) {
  const { run, cast } = runner;
  for (const target of cast.target === cast.leader
    ? [cast.leader, ...run.allBut(cast.leader)]
    : [cast.target]) {
    if (target !== cast.target) {
      yield* run.readUntilNewLeader(target);
      if (run.findLeader() !== target) return;
      yield* runner.perform({ do: "pick", target: "leader" });
    }
    yield* runner.perform(
      cut("target"),
      write("leader", { mode: "background" }),
      sleep(EXCHANGE_MS),
      { do: "end", faults: "network" },
      read("target"),
    );
  }
};

/**
 * A write needs the target's bad disk for its majority. The target then loses power, and the only other copy
 * is cut off. If the write is not acknowledged, the partition alone may have blocked it, as under a protocol
 * that waits for all replicas. So a variant without the partition follows.
 */
const badDisk = (fault: ActionOf<"disk">["fault"]): Sequence =>
  function* (runner) {
    const { run, cast } = runner;
    const writes: Action[] = [
      { do: "disk", node: "target", fault },
      write("leader", { deadlineMs: LASTING_MS }),
    ];
    const exposes: Action[] = [
      { do: "restart", nodes: ["target"], cuts: "peer" },
      { do: "read", nodes: ["target", "other"] },
    ];
    yield* runner.perform(cut("other"), ...writes);
    const isDecisive = !run.hasFailed && runner.hasReachedBadDisk;
    yield* runner.perform(...exposes);
    if (isDecisive) return;
    yield* runner.perform({ do: "heal" }, { do: "pick", target: "leader" });
    if (cast.target !== cast.leader) yield* runner.perform({ do: "pick", target: "follower" });
    yield* runner.perform(...writes, sleep(BRIEF_MS));
    run.requires(runner.hasReachedBadDisk, "the write did not reach the bad disk");
    yield* runner.perform(...exposes);
  };

/**
 * A follower gets no response to its write, and still retries it after a newer write, when the leader has
 * lost its office or memory.
 */
const lateRetry = (loss: Action, mode?: "tried"): Sequence =>
  fixed(
    { do: "cut", node: "peer", way: "in" },
    write("peer", { mode: "background", deadlineMs: 4 * LASTING_MS }),
    sleep(LASTING_MS),
    read("leader", "tried"),
    write("leader", { mode: "tried" }),
    loss,
    { do: "await", event: "writes" },
    read("other", mode),
  );

/** A TTL must not start again when a follower catches up, or when the nodes replay their logs. */
const expiry: Sequence = function* (runner) {
  const { plan, budget } = runner.run.simulation;
  // Nodes stop serving a value early, by the skew that their clocks may have. A revived value must outlast
  // that and an election.
  const ttlMs = (plan.clockSkewMs ?? 0) + 2 * LASTING_MS;
  const takeOver: Action = { do: "take-over", node: "target" };
  yield* runner.perform(cut("target"), write("leader", { ttlMs }), sleep(ttlMs + BRIEF_MS), takeOver);
  if (budget.isDurable) yield* runner.perform({ do: "restart", nodes: "all", heals: true });
};

const longBacklog: Sequence = function* (runner) {
  yield* runner.perform(cut("target"));
  // A policy that needs the target would let each of the writes time out.
  const canWrite = runner.operations.demand();
  runner.run.requires(canWrite, "the policy cannot write without that node", notApplicable);
  const count = canWrite ? BACKLOG_LENGTH : 1;
  yield* runner.perform(write("leader", { count }), { do: "take-over", node: "target" });
};

export const CASE_SEQUENCES: Readonly<Record<CaseSequence, Sequence>> = {
  // The restarted machines may have forgotten a lease that the target still uses.
  "others-restart": fixed(
    { do: "restart", nodes: ["peer", "other"], cuts: "target" },
    { do: "overwrite", node: "peer", stale: "target" },
  ),
  "late-responses": lateResponses,
  "voter-restarts": voterRestarts,
  "brief-cut": briefCut,
  "full-disk": badDisk("full-disk"),
  "sync-failure": badDisk("sync-failure"),
  "slow-disk": badDisk("slow-disk"),
  "late-retry": lateRetry(cut("leader")),
  "restart-in-retry": lateRetry({ do: "restart", nodes: ["leader", "other"], heals: true }, "tried"),
  // A node that numbers its requests from 1 after each start must not have new writes taken for duplicates.
  "restart-in-writes": fixed(
    write("target", { count: FEW }),
    { do: "restart", nodes: ["target"] },
    ...Array.from({ length: FEW }, () => [write("target"), read("other")]).flat(),
  ),
  expiry,
  "restart-in-election": fixed({ do: "split-vote" }),
  "long-backlog": longBacklog,
  // After a restart of all nodes, nobody knows where the logs diverge, so the old leader gets its whole log
  // again in batches.
  "diverged-log": fixed(
    write("leader", { count: BACKLOG_LENGTH }),
    cut("leader"),
    write("leader", { key: 1, count: FEW, mode: "background" }),
    write("peer"),
    { do: "restart", nodes: "all" },
    read("peer"),
    { do: "take-over", node: "leader" },
  ),
};
