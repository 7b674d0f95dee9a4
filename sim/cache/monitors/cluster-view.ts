import type { CacheRecord } from "../../../src/index.ts";
import { changesBetween, type Configuration } from "../../../src/base/configuration.ts";
import { compareVersions } from "../../../src/base/version.ts";
import type { Plan } from "../../engine/contract/plan.ts";
import type { Insight, Standing, Vote } from "../../../src/base/witness.ts";
import type { MachineEnv } from "../../engine/world/machines/machine-env.ts";
import { sharedInRun } from "../adapter/shared-in-run.ts";
import { mayFlush, mayHaveSpoiledLog } from "../adapter/uses.ts";
import type { Backing } from "./backing.ts";

/** The monitors' view of a node's latest incarnation. */
export interface SeenNode {
  readonly id: string;
  /** The introspection interfaces of the node's components. Each implements some of the queries. */
  readonly insights: Insight[];
  readonly clock: MachineEnv["clock"];
  /**
   * Tracks which replicas have promised to invalidate the node's near copies. Null if it has none or its
   * messages are not monitored.
   */
  readonly backing: Backing | null;
  /** False after a crash. Queries then return the node's state at the time of the crash. */
  isUp: boolean;
  /**
   * The last time at which the node was at its value limit, in simulated microseconds. Undefined if it never
   * was.
   */
  fullUs?: number;
  /**
   * The last time at which the node's reserve capacity was used up. Infinity while it still is, and undefined
   * if it never was.
   */
  noReserveUntilUs?: number;
  /**
   * Set if this incarnation lost the state of the previous one: its start time, and the epoch in which the
   * previous one ended.
   */
  readonly emptied?: { readonly atUs: number; readonly epoch: number } | undefined;
}

/** A global view of all nodes in a run, which no single node has. */
export class ClusterView {
  readonly nodes = new Map<string, SeenNode>();
  /**
   * The newest quorum-acknowledged record of each key, with the simulated time and epoch of its
   * acknowledgement.
   */
  readonly confirmed = new Map<
    string,
    { readonly record: CacheRecord; readonly atUs: number; readonly epoch?: number | undefined }
  >();
  /** The newest record of each key whose write was acknowledged to a client. */
  readonly acknowledged = new Map<string, CacheRecord>();
  /** The epoch in which the write of each record in `acknowledged` began. */
  readonly acknowledgedSince = new Map<string, number>();
  /** The epoch of the latest flush that any node has applied, or 0 if there was none. */
  flushedIn = 0;
  /** All quorum-acknowledged records, keyed by version and key. */
  readonly written = new Map<string, CacheRecord>();
  /** The order in which records first appeared on any node, keyed by version and key. */
  readonly firstHeld = new Map<string, number>();
  /** For each key, the highest version counter of a record that any node dropped. */
  readonly dropped = new Map<string, number>();
  /**
   * Whether the plan lets nodes lose records without that being noted in `dropped`, for example through a
   * flush or a damaged log.
   */
  readonly mayDropUnseen: () => boolean;

  constructor(plan?: Plan) {
    const check = (): boolean => plan !== undefined && mayDropUnseen(plan);
    this.mayDropUnseen = check;
  }
}

function mayDropUnseen(plan: Plan): boolean {
  return mayFlush(plan) || mayHaveSpoiledLog(plan) || (plan.releases ?? plan.overBudget) !== undefined;
}

export const viewOf = sharedInRun((plan) => new ClusterView(plan));

/**
 * For each machine, the epoch in which its last incarnation ended and the number of the disk that it used.
 */
const lastIncarnationsOf = sharedInRun(
  () => new Map<string, { readonly epoch: number; readonly disk: number }>(),
);

/**
 * Adds a new incarnation to the view. Call `end` when the incarnation ends.
 * @param isKept whether the node has a write-ahead log
 */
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
      epoch: configurationOf(self)?.epoch,
    });
  }
}

/** Queries each component of a node and returns the first result, or null if no component has one. */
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

export function configurationOf(node: SeenNode): Configuration | null {
  return ask(node, ({ members }) => members?.().configuration);
}

export function standingOf(node: SeenNode): Standing | null {
  return ask(node, ({ standing }) => standing?.());
}

/**
 * Whether a node is so many membership changes behind another node that it will discard all its records when
 * it catches up.
 */
export function mustResynchronize(node: SeenNode | undefined, ahead: SeenNode): boolean {
  const [from, to] = [node, ahead].map((each) => each && configurationOf(each));
  return !!from && !!to && to.previous === null && changesBetween(from, to) >= 2;
}

/** Collects the votes on a key from all running nodes that may vote on it. */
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
