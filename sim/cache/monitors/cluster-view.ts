import type { CacheRecord } from "../../../src/index.ts";
import { changesBetween } from "../../../src/base/configuration.ts";
import { compareVersions } from "../../../src/base/version.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { Insight, Standing, Vote } from "../../../src/base/witness.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";
import { mayFlush, mayHaveSpoiledLog } from "../adapter/uses.ts";
import type { Backing } from "./backing.ts";

/** The latest incarnation of a node. */
export interface SeenNode {
  readonly id: string;
  /** Each part of the node answers some questions. */
  readonly insights: Insight[];
  readonly clock: MachineEnv["clock"];
  /** Null if it has no near copies, or nobody hears its messages. */
  readonly backing: Backing | null;
  /** False after a crash. Its answers are then those of its last moment. */
  isUp: boolean;
  /** When it had as many values as it may keep for the last time, in microseconds of the run. Undefined for never. */
  fullUs?: number;
  /** The last time at which the node's reserve capacity was used up. Infinity while it still is, and undefined if it never was. */
  noReserveUntilUs?: number;
  /** If this incarnation began without the memory of the one before: when, and in which configuration that one ended. */
  readonly emptied?: { readonly atUs: number; readonly epoch: number } | undefined;
}

/** All nodes of a run together, as no node sees them. */
export interface ClusterView {
  readonly nodes: Map<string, SeenNode>;
  /** By key: the newest record that enough replicas have confirmed, when, in microseconds of the run, and in which epoch. */
  readonly confirmed: Map<
    string,
    { readonly record: CacheRecord; readonly atUs: number; readonly epoch?: number | undefined }
  >;
  /** By key: the newest record of which a client knows that it was written. */
  readonly acknowledged: Map<string, CacheRecord>;
  /** By key: the epoch in which the write of that record began. */
  readonly acknowledgedSince: Map<string, number>;
  /** The epoch of the latest flush that any node has entered; 0 for none. */
  flushedIn: number;
  /** What has been confirmed, by version and key. */
  readonly written: Map<string, CacheRecord>;
  /** By version and key: how many other records had been held by any node before it was. */
  readonly firstHeld: Map<string, number>;
  /** By key: the highest counter of a record that any node was seen to drop. Null if the plan lets records vanish unseen. */
  readonly dropped: Map<string, number> | null;
}

/** The view before any node has begun. */
export const createView = (plan?: Plan): ClusterView => ({
  nodes: new Map(),
  confirmed: new Map(),
  acknowledged: new Map(),
  acknowledgedSince: new Map(),
  flushedIn: 0,
  written: new Map(),
  firstHeld: new Map(),
  dropped: plan !== undefined && mayDropUnseen(plan) ? null : new Map(),
});

function mayDropUnseen(plan: Plan): boolean {
  return mayFlush(plan) || mayHaveSpoiledLog(plan) || (plan.releases ?? plan.overBudget) !== undefined;
}

/** The view of the run in which the machine begins an incarnation. */
export const viewOf = sharedInRun(createView);

/** By machine: in which configuration its last incarnation ended, and the number of the disk that it had. */
const lastIncarnationsOf = sharedInRun(
  () => new Map<string, { readonly epoch: number; readonly disk: number }>(),
);

/** Adds a new incarnation to the view. Call `end` when it is over. @param isKept whether the node has a write-ahead log */
export function enterView(
  view: ClusterView,
  machine: MachineEnv,
  plan: Plan,
  isKept: boolean,
  backing: Backing | null,
): { readonly self: SeenNode; readonly end: () => void } {
  const { id, clock } = machine;
  const lastIncarnations = lastIncarnationsOf(plan, machine);
  const last = lastIncarnations.get(id);
  const isEmpty = last !== undefined && !(isKept && last.disk === machine.disk.number);
  const emptied = isEmpty ? { atUs: machine.trueUs(), epoch: last.epoch } : undefined;
  const self: SeenNode = { id, insights: [], clock, backing, isUp: true, emptied };
  view.nodes.set(id, self);
  return {
    self,
    end() {
      self.isUp = false;
      const present = standingOf(self);
      if (present !== null) lastIncarnations.set(id, { epoch: present.epoch, disk: machine.disk.number });
      if (!isKept) view.nodes.delete(id);
    },
  };
}

/** Notes that a quorum has acknowledged the record. */
export function noteConfirmed(
  { confirmed }: ClusterView,
  self: SeenNode,
  record: CacheRecord,
  atUs: number,
): void {
  const last = confirmed.get(record.key);
  if (last === undefined || compareVersions(record.version, last.record.version) > 0) {
    confirmed.set(record.key, {
      record,
      atUs,
      epoch: ask(self, ({ members }) => members?.().configuration.epoch) ?? undefined,
    });
  }
}

/** What the part of a node says that can answer. Null if none can. */
export function ask<Answer>(
  { insights }: Pick<SeenNode, "insights">,
  question: (insight: Insight) => Answer | null | undefined,
): Answer | null {
  for (const insight of insights) {
    const answer = question(insight) ?? null;
    if (answer !== null) return answer;
  }
  return null;
}

export function standingOf(node: SeenNode): Standing | null {
  return ask(node, ({ standing }) => standing?.());
}

/** Whether a node is so many membership changes behind another one that it discards all its records when it learns of them. */
export function mustResynchronize(node: SeenNode | undefined, ahead: SeenNode): boolean {
  const [from, to] = [node, ahead].map(
    (each) => each && ask(each, ({ members }) => members?.().configuration),
  );
  return !!from && !!to && to.previous === null && changesBetween(from, to) >= 2;
}

/** The votes on a key of the nodes that are up and may vote on it. */
export function votesOn(
  nodes: ClusterView["nodes"],
  key: string,
): { readonly node: SeenNode; readonly vote: Vote }[] {
  const votes = [];
  const question = ({ voteOn }: Insight) => voteOn?.(key);
  for (const node of nodes.values()) {
    const vote = node.isUp ? ask(node, question) : null;
    if (vote !== null) votes.push({ node, vote });
  }
  return votes;
}
