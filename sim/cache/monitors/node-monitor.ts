/**
 * Compares what the nodes of a run know. It finds mistakes that show in no node alone, and that a client notices only if it asks
 * certain nodes at a certain moment.
 */
import { type CacheEvent, edgeOf } from "../../../src/index.ts";
import type { Policy } from "../../../src/policies/policy.ts";
import type { Standing, Witness } from "../../../src/base/witness.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import { clockDriftPpmMax } from "../../engine/plan/clock-band.ts";
import type { MachineEnv, NetworkPort } from "../../engine/world/machines/machine-env.ts";
import { NEAR_STALE_MS, refusesLonger } from "../adapter/cache-settings.ts";
import { notingAuthors } from "./versions.ts";
import { type Backing, createBacking } from "./backing.ts";
import { passedTooEarly } from "./barrier-watch.ts";
import { ask, enterView, noteConfirmed, standingOf, viewOf } from "./cluster-view.ts";
import { caughtUpUndecided, createVoteWatch, decidedTwice } from "./decisions.ts";
import { beginsAnother, readyTooEarly, removedTooEarly, reportsOtherMembers } from "./member-events.ts";
import { createRhythmWatch, failedByItself } from "./event-watches.ts";
import { keepingPromises } from "./kept-promises.ts";
import { missedRead, missedWrite, tooFarAhead, votesTooEarly } from "./missed-write.ts";
import { placementOf } from "./placement-watch.ts";
import { recordHooks } from "./record-hooks.ts";
import { createRefusalWatch } from "./refusals.ts";
import { type Change, createWriteOrder, type Times } from "./write-order.ts";
import { copiesOutdated, forgottenWatch, outlivedLease } from "./leases.ts";
import { type ReportIfAny, reporterOf } from "./watching.ts";
import { requestHooks } from "./request-hooks.ts";

const MILLION = 1_000_000;
const CHANGES: { readonly [Type in CacheEvent["type"]]?: Change } = {
  "cache.set.completed": "write",
  "cache.delete.completed": "write",
  "cache.touch.completed": "touch",
};

export interface MonitorOptions extends Times {
  /** How many replicas answer a read. */
  readonly readers: number;
  /** Whether a read makes sure that a majority holds what it returns. */
  readonly writesBack: boolean;
  /** How many replicas confirm a write. */
  readonly writers: number;
  /** Whether nodes take every record that a peer names. */
  readonly takesAll: boolean;
  /** Whether a node that has lost its memory gets every acknowledged write back before it votes. */
  readonly recoversAll: boolean;
  /** After which time nodes remove a member that is away. Null if only operators do. */
  readonly removeAfterMs: number | null;
  /** Whether a node that has crashed comes back with what it held. */
  readonly isKept: boolean;
  /** How many replicas hold a write that is confirmed. Null if no node has near copies. */
  readonly holders: number | null;
}

/** The monitor of one incarnation of a node. */
export interface NodeMonitor {
  readonly hooks: Witness;
  /** The same policy, which this follows. */
  readonly follow: (policy: Policy) => Policy;
  /** The network of the node, which this hears. */
  readonly listenTo: (network: NetworkPort) => NetworkPort;
  /** Compares what nodes know of a key. */
  readonly look: (key: string) => void;
  /** Notified of what cannot be. The run then breaks `no-contradiction`. */
  readonly report: ReportIfAny;
  /** Notified of each event of the node. */
  readonly note: (event: CacheEvent) => void;
  /** Notified of each probe that the node reaches. */
  readonly reached: (probe: string) => void;
  /** Called when the node says that it is ready for requests, and who its members are. */
  readonly ready: (members: readonly string[]) => void;
  /** Where the node stands now. Null if it does not report it. */
  readonly standing: () => Standing | null;
  /** The incarnation is over. */
  readonly end: () => void;
}

export function createNodeMonitor(machine: MachineEnv, plan: Plan, options: MonitorOptions): NodeMonitor {
  const { id } = machine;
  const report = reporterOf(machine);
  const { readers, writers, holders, isKept, removeAfterMs, takesAll, recoversAll } = options;
  const { replication } = plan.cluster;
  const backing: Backing | null =
    holders === null
      ? null
      : createBacking(machine, { replication, holders, staleMsMax: NEAR_STALE_MS }, (key, version) =>
          report(copiesOutdated(self, key, version)),
        );
  const view = viewOf(plan, machine);
  const begunUs = machine.trueUs();
  const { self, end } = enterView(view, machine, plan, isKept, backing);
  const order = createWriteOrder(
    view,
    options,
    plan.protocol === "flushes" ? () => standing()?.epoch ?? 0 : undefined,
  );
  // It does not know the size of values.
  const refusals = refusesLonger(plan)
    ? null
    : createRefusalWatch(view, self, () => machine.trueUs(), plan.thresholds?.["recordsMax"]);
  const placement = placementOf(plan, machine);

  const lookAtVotes = createVoteWatch(self);
  const lookAtRhythm = createRhythmWatch(self, plan);

  const limits = {
    staleMsMax: NEAR_STALE_MS,
    drift: clockDriftPpmMax(plan.faults) / MILLION,
  };

  /** Whether the node has given up on what it may have forgotten. */
  let beginsWithout = false;

  const standing = () => standingOf(self);

  function lookAtMembers(): void {
    const unreported = ask(self, ({ untoldLives }) => untoldLives?.()) ?? 0;
    if (unreported > 0) report(`${id} does not tell others of ${unreported} of the lives that it knows`);
    const known = ask(self, ({ members }) => members?.());
    if (known !== null) report(placement.judge(id, known) ?? decidedTwice(view, self));
  }

  function look(key: string): void {
    report(
      missedWrite(view, key, readers) ??
        outlivedLease(view, key, machine.trueUs(), limits) ??
        (holders === null ? null : forgottenWatch(view, key)),
    );
    if (recoversAll) report(votesTooEarly(view, key));
  }

  return {
    look,
    standing,
    follow(policy) {
      const followed = notingAuthors(policy, view);
      return policy.name === "paxos" ? keepingPromises(followed, plan, report) : followed;
    },
    listenTo: (network) => backing?.listenTo(network) ?? network,
    report,
    note(event) {
      const { type, operation } = event;
      report(lookAtVotes());
      report(lookAtRhythm(event));
      report(failedByItself(event));
      if (type === "cache.cluster.joined") report(beginsAnother(view, self, event));
      if (type === "cache.membership.changed" && removeAfterMs !== null) {
        report(removedTooEarly(view, event, plan, machine.trueUs(), removeAfterMs));
      }
      // From now on, others answer reads, who must have taken over what was confirmed.
      if (type === "cache.membership.changed") {
        if (event.previous?.join() === event.members.join())
          view.flushedIn = Math.max(view.flushedIn, event.epoch);
        report(reportsOtherMembers(self, event));
        lookAtMembers();
        for (const key of view.confirmed.keys()) look(key);
      }
      if (operation === null) return;
      const edge = edgeOf(type);
      if (edge === "start") {
        order.began(operation, event.key);
        refusals?.began(operation, event.key);
      }
      if (edge === "end") {
        report(order.ended(operation, CHANGES[type] ?? null));
        report(refusals?.ended(operation, event.key, "code" in event && event.code === "store-full") ?? null);
      }
      if (event.type === "cache.get.hit" && event.version !== null && options.writesBack) {
        report(missedRead(view, event.key, event.version, readers));
      }
      look(event.key);
    },
    reached(probe) {
      beginsWithout ||= probe === "began-blank" || probe === "began-anew";
      if (probe === "caught-up" && !beginsWithout) report(caughtUpUndecided(self));
      if (probe === "forgotten-early") report(passedTooEarly(view, self));
    },
    ready: (members) => report(readyTooEarly(view, id, members, begunUs)),
    end,
    hooks: {
      meet(insight) {
        self.insights.push(insight);
        if (insight.members !== undefined) lookAtMembers();
      },
      ...recordHooks({ machine, plan, view, self, order, refusals, takesAll, nowMs: options.nowMs, report }),
      ...requestHooks(view, self, plan, report),
      transactionFailed: (...reported) => refusals?.transactionFailed(...reported),
      confirmed(record) {
        noteConfirmed(view, self, record, machine.trueUs());
        report(order.confirmed(record) ?? tooFarAhead(view, record, writers));
        look(record.key);
      },
    },
  };
}
