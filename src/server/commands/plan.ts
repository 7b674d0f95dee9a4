/**
 * A plan describes a command as a function of the keys that it uses, so that it can run atomically on several
 * keys.
 */
import type { Access } from "../../policies/transaction.ts";
import type { KeyStep } from "../key-queues.ts";
import type { Reply } from "../protocol/reply.ts";
import { keyOf, type Text } from "../text.ts";
import { failureOf, orFailure } from "./failures.ts";
import type { Slot } from "./slot.ts";

export interface KeyUse {
  readonly key: string;
  /**
   * How the key is used: see `KeyStep.kind`. An `overwrite` must happen regardless of the values of the other
   * keys.
   */
  readonly kind: "read" | "time" | "write" | "overwrite";
  /** True if a Lua script has read the key in addition to changing it. */
  isSeen?: boolean;
}

export interface Slots {
  of(key: string): Slot;
  /** Like `of`, but also counts the access as a keyspace hit or miss. */
  read(key: string): Slot;
}

export interface Plan<Result = Reply> {
  /** The keys in the order in which they are used. A key may occur several times. */
  readonly uses: readonly KeyUse[];
  /** Whether the plan compares the versions of watched keys, using `Slot.isAt`. */
  readonly isWatched?: boolean;
  /**
   * Runs the command, possibly more than once. Call it through `attempt`, which undoes its changes if it
   * throws.
   */
  readonly run: (slots: Slots) => Result;
}

/** A key command, split into one independent step per key. */
export interface PerKeyPlan {
  readonly parts: readonly KeyStep<Reply>[];
  readonly join: (replies: readonly Reply[]) => Reply;
}

export function isChange({ kind }: KeyUse): boolean {
  return kind === "write" || kind === "overwrite";
}

export function hasSeveralKeys({ uses }: Pick<Plan, "uses">): boolean {
  return uses.some(({ key }) => key !== uses[0]?.key);
}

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

export function planFor({ parts, join }: PerKeyPlan): Plan {
  return {
    uses: parts,
    run: (slots) => join(parts.map((part) => runStep(part, slots))),
  };
}

export function reading(keys: readonly Text[], answer: (slots: readonly Slot[]) => Reply): Plan {
  const uses = keys.map((key): KeyUse => ({ key: keyOf(key), kind: "read" }));
  return { uses, run: (slots) => answer(uses.map(({ key }) => slots.read(key))) };
}

/** Plans a command that reads the source keys and writes the target key. */
export function storing(
  target: Text,
  sources: readonly Text[],
  store: (slot: Slot, sources: readonly Slot[]) => Reply,
): Plan {
  const key = keyOf(target);
  const read = sources.map((source): KeyUse => ({ key: keyOf(source), kind: "read" }));
  return {
    uses: [...read, { key, kind: "write" }],
    run: (slots) =>
      store(
        slots.of(key),
        read.map((use) => slots.read(use.key)),
      ),
  };
}

/** Plans a command that changes two keys, which may be the same key. */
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

/** Runs the plan. If it throws, its changes to the keys are undone. */
export function attempt<Result>(plan: Plan<Result>, slots: Slots): Result {
  const { uses } = plan;
  // No undo is needed here: a read changes nothing, and an overwrite cannot fail.
  if (uses.length === 1 && uses[0]?.kind !== "write") return plan.run(slots);
  const undos = uses.map(({ key }) => slots.of(key).saved());
  try {
    return plan.run(slots);
  } catch (error) {
    for (const undo of undos) undo();
    throw error;
  }
}

/**
 * Combines plans into one that runs them in order. As in MULTI, a failing command does not stop the others.
 */
export function inSequence(plans: readonly Plan[]): Plan<Reply[]> {
  return {
    uses: plans.flatMap(({ uses }) => uses),
    run: (slots) => plans.map((plan) => orFailure(() => attempt(plan, slots))),
  };
}

/**
 * Merges one more use into a key's overall access kind. If the first use is an overwrite, the old value is
 * never needed.
 */
export function kindAfter(before: Access["kind"] | undefined, { kind }: KeyUse): Access["kind"] {
  const next = kind === "time" ? "read" : kind;
  if (before === undefined) return next;
  return before === "read" && next !== "read" ? "write" : before;
}
