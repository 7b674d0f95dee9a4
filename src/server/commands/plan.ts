/** Commands as functions of the keys that they use, so that they can run as one step on several keys. */
import type { Access } from "../../policies/transaction.ts";
import type { KeyStep } from "../key-queues.ts";
import type { Reply } from "../protocol/reply.ts";
import { keyOf, type Text } from "../text.ts";
import { failureOf } from "./failures.ts";
import type { Slot } from "./slot.ts";

export interface Use {
  readonly key: string;
  /** As of `KeyStep`. An `overwrite` must happen whatever the other keys hold. */
  readonly kind: "read" | "time" | "write" | "overwrite";
  /** A script has read it, besides changing it. */
  isSeen?: boolean;
}

export interface Slots {
  of(key: string): Slot;
  /** The same for a read that counts as a hit or a miss. */
  read(key: string): Slot;
}

export interface Plan<Result = Reply> {
  /** In the order of their use. A key may occur several times. */
  readonly uses: readonly Use[];
  /** It asks `Slot.isAt`. */
  readonly isWatched?: boolean;
  /** May be called more than once. Call it through `attempt`. */
  readonly run: (slots: Slots) => Result;
}

/** A command on keys, each of which it uses by itself. */
export interface Planned {
  readonly parts: readonly KeyStep<Reply>[];
  readonly join: (replies: readonly Reply[]) => Reply;
}

export function isChange({ kind }: Use): boolean {
  return kind === "write" || kind === "overwrite";
}

export function hasSeveralKeys({ uses }: Pick<Plan, "uses">): boolean {
  return uses.some(({ key }) => key !== uses[0]?.key);
}

/** The usual plan, of a command on one key. */
export class KeyPlan implements Plan {
  readonly uses: readonly [KeyStep<Reply>];

  constructor(step: KeyStep<Reply>) {
    this.uses = [step];
  }

  run(slots: Slots): Reply {
    return runStep(this.uses[0], slots);
  }
}

function runStep(step: KeyStep<Reply>, slots: Slots): Reply {
  return step.work(isChange(step) ? slots.of(step.key) : slots.read(step.key));
}

export function planFor({ parts, join }: Planned): Plan {
  return {
    uses: parts,
    run: (slots) => join(parts.map((part) => runStep(part, slots))),
  };
}

export function reading(keys: readonly Text[], answer: (slots: readonly Slot[]) => Reply): Plan {
  const uses = keys.map((key): Use => ({ key: keyOf(key), kind: "read" }));
  return { uses, run: (slots) => answer(uses.map(({ key }) => slots.read(key))) };
}

/** Changes the target by what the sources hold. */
export function storing(
  target: Text,
  sources: readonly Text[],
  store: (slot: Slot, sources: readonly Slot[]) => Reply,
): Plan {
  const key = keyOf(target);
  const read = sources.map((source): Use => ({ key: keyOf(source), kind: "read" }));
  return {
    uses: [...read, { key, kind: "write" }],
    run: (slots) =>
      store(
        slots.of(key),
        read.map((use) => slots.read(use.key)),
      ),
  };
}

/** Changes two keys, which may be the same. */
export function moving(source: Text, target: Text, move: (from: Slot, to: Slot) => Reply): Plan {
  const [from, to] = [keyOf(source), keyOf(target)];
  return {
    uses: [from, to].map((key) => ({ key, kind: "write" })),
    run: (slots) => move(slots.of(from), slots.of(to)),
  };
}

export function failing(error: unknown): Plan {
  const failure = failureOf(error);
  return { uses: [], run: () => failure };
}

/** If the plan throws, its keys stay as they were. */
export function attempt<Result>(plan: Plan<Result>, slots: Slots): Result {
  const { uses } = plan;
  // A read changes nothing, and an overwrite does not fail.
  if (uses.length === 1 && uses[0]?.kind !== "write") return plan.run(slots);
  const undos = uses.map(({ key }) => slots.of(key).saved());
  try {
    return plan.run(slots);
  } catch (error) {
    for (const undo of undos) undo();
    throw error;
  }
}

/** As in a transaction: a command that fails does not keep the others from their results. */
export function inSequence(plans: readonly Plan[]): Plan<Reply[]> {
  return {
    uses: plans.flatMap(({ uses }) => uses),
    run: (slots) =>
      plans.map((plan) => {
        try {
          return attempt(plan, slots);
        } catch (error) {
          return failureOf(error);
        }
      }),
  };
}

/** How a key is used as a whole. After an overwrite, nothing depends on what it held. */
export function kindAfter(before: Access["kind"] | undefined, { kind }: Use): Access["kind"] {
  const next = kind === "time" ? "read" : kind;
  if (before === undefined) return next;
  return before === "read" && next !== "read" ? "write" : before;
}
