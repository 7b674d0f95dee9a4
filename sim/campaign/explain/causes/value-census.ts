/** Follows written values through the variables, the storage and the served copy of each node. */
import type { Plan } from "../../../engine/contract/plan.ts";
import type { SourcePlace } from "../../../engine/contract/source-trace.ts";
import { policyFrames } from "../../../engine/instrument/policy-frames.ts";
import { tryOr } from "../../../engine/kernel/try-or.ts";
import { type NodeState, somePart } from "./node-state.ts";
import type { Moment, NodeWatch } from "./node-watch.ts";
import type { ProbedRuns } from "./probed-runs.ts";

/** `copy` is what the policy's `copyOf`, or else the node's store, has for the key. */
type PlaceKind = "variable" | "storage" | "copy";

interface Holding {
  readonly value: string;
  readonly kind: PlaceKind;
  readonly place: string;
}

/** A place on a node has gained or lost a value. */
export interface Movement extends Holding, Moment {
  readonly isGain: boolean;
  /** The number of trace events when the statement began, and when it ended. */
  readonly eventCounts: readonly [before: number, after: number];
  /** The statement and its callers. Empty if the policy's code did not make the change. */
  readonly stack: readonly SourcePlace[];
  readonly isByCrash: boolean;
  /** Whether the node had any copy of the key afterwards. */
  readonly hasCopy: boolean;
  /** Tells the incarnations of a node apart. */
  readonly incarnation: object;
}

/** The census gives up after looking at this many values, which takes about two seconds. */
const VISITS_MAX = 10_000_000;

/**
 * Whether a text has the value, and not only a longer one that starts with it, such as `c1:12` for `c1:1`.
 */
export function isValueIn(value: string, text: string): boolean {
  for (let at = text.indexOf(value); at >= 0; at = text.indexOf(value, at + 1)) {
    const end = at + value.length;
    if (!/[\w:#]/.test(text[at - 1] ?? "") && !/^(?:[\w~]|\.\d)/.test(text.slice(end, end + 2))) return true;
  }
  return false;
}

interface FollowedValues {
  readonly key: string;
  readonly values: readonly string[];
  readonly fromUs: number;
  readonly untilUs: number;
}

/** Returns the movements in order, or null if the nodes have too much state. */
export async function followValues(
  runs: ProbedRuns,
  plan: Plan,
  { key, values, fromUs, untilUs }: FollowedValues,
): Promise<Movement[] | null> {
  const movements: Movement[] = [];
  const held = new Map<string, Map<string, Holding>>();
  let visitCount = 0;
  let lastEventCount = 0;

  function census(state: NodeState, watch: NodeWatch, isByCrash = false): void {
    if (watch.timeUs < fromUs || watch.timeUs > untilUs || visitCount > VISITS_MAX) return;
    const { machine, node } = state;
    const eventCounts = [
      Math.max(lastEventCount, watch.moment.event),
      (lastEventCount = watch.eventCount),
    ] as const;
    const copy = isByCrash ? null : tryOr(() => node?.snapshot?.()?.copyOf?.(key), null);
    const variables = isByCrash ? [] : state.variables();
    // What a crash leaves of the storage shows only when the next incarnation has read it.
    const stored = state.isDown ? undefined : node?.stored?.(key);
    const before = held.get(machine) ?? new Map<string, Holding>();
    const now = new Map([...before].filter(([, { kind }]) => kind === "storage" && stored === undefined));
    function search(kind: PlaceKind, place: string, root: unknown): void {
      somePart(root, (part) => {
        visitCount++;
        if (typeof part !== "string") return false;
        for (const value of values)
          if (isValueIn(value, part)) now.set(`${kind} ${place} ${value}`, { value, kind, place });
        return false;
      });
    }
    for (const { name, get } of variables) search("variable", name, get());
    for (const [place, root] of Object.entries(stored ?? {})) search("storage", place, root);
    search("copy", "", copy);
    held.set(machine, now);
    for (const [id, holding] of new Map([...before, ...now])) {
      if (before.has(id) === now.has(id)) continue;
      movements.push({
        ...holding,
        ...watch.moment,
        isGain: now.has(id),
        eventCounts,
        stack: isByCrash ? [] : policyFrames(runs.code),
        isByCrash,
        hasCopy: typeof copy === "string",
        incarnation: state,
      });
    }
  }

  const { isCutOff } = await runs.run(plan, {
    listener: { acted: census, handled: census, lostMemory: (state, watch) => census(state, watch, true) },
  });
  return visitCount <= VISITS_MAX && !isCutOff ? movements : null;
}
