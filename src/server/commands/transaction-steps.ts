/**
 * Runs the key commands of a transaction: atomically if the policy supports that, and otherwise key by key.
 */
import { WITH_END } from "../../operations/exact-end.ts";
import type { Access } from "../../policies/transaction.ts";
import type { Client } from "../client.ts";
import type { ServerHost } from "../host.ts";
import type { Reply } from "../protocol/reply.ts";
import type { Text } from "../text.ts";
import { keyPlanOf, weightOf } from "./batched-command.ts";
import { planOf, runTogether } from "./execute.ts";
import { expiryIn, optionsFor } from "./expiry.ts";
import { failureOf, StoreFailure, UncertainFailure } from "./failures.ts";
import type { KeyCommand } from "./key-command.ts";
import type { PlainCommand } from "./plain-command.ts";
import {
  failing,
  hasSeveralKeys,
  inSequence,
  isChange,
  kindAfter,
  type Plan,
  planFor,
  type PerKeyPlan,
} from "./plan.ts";
import { Slot, storedFormOf, type Trail } from "./slot.ts";

export interface TransactionStep {
  readonly words: readonly Text[];
  readonly plan: Plan;
  /** How to run the command if the transaction has to be split. */
  readonly apart: PerKeyPlan | PlainCommand;
}

export function keyStepOf(
  host: ServerHost,
  command: KeyCommand,
  words: readonly Text[],
  nowMs: number,
): TransactionStep {
  let apart: PerKeyPlan;
  try {
    apart = planOf(command, words, nowMs, host);
  } catch (error) {
    const failure = failureOf(error);
    apart = { parts: [], join: () => failure };
  }
  if (command.together === undefined || !host.batches.areAtomic)
    return { words, plan: planFor(apart), apart };
  try {
    return { words, plan: keyPlanOf(host, command, words, nowMs), apart };
  } catch (error) {
    return { words, plan: failing(error), apart };
  }
}

export function runAsOne<Result>(
  host: ServerHost,
  client: Client,
  steps: readonly TransactionStep[],
  plan: Plan<Result>,
  apart: () => Promise<Result>,
): Promise<Result> {
  if (!host.batches.takes(client) && !(host.batches.areAtomic && hasSeveralKeys(plan))) return apart();
  const weight = steps.reduce(
    (sum, step) => sum + weightOf(step.words) + ("parts" in step.apart ? 0 : 16),
    0,
  );
  return host.batches.run(client, plan, apart, weight);
}

/** Returns one reply per step. The promise rejects only if the steps fail as a whole. */
export function runSteps(
  host: ServerHost,
  client: Client,
  steps: readonly TransactionStep[],
): Promise<Reply[]> {
  const plan = inSequence(steps.map((step) => step.plan));
  return runAsOne(host, client, steps, plan, async () => {
    const key = host.replica?.canUpdate === false ? null : targetOf(steps);
    if (hasSeveralKeys(plan) || (key === null && isDividedOnOneKey(steps))) host.splitGuard.admit();
    if (key !== null) return runAtTarget(host, client, plan, key);
    const replies = await runApart(host, client, steps);
    const failure = commonFailure(steps, replies);
    if (failure !== undefined) throw failure;
    return replies;
  });
}

/**
 * Whether `runApart` would split these steps into several operations even if they all use one key. It does so
 * when a script is combined with other commands.
 */
function isDividedOnOneKey(steps: readonly TransactionStep[]): boolean {
  const onKeys = steps.filter(({ plan }) => plan.uses.length > 0);
  return onKeys.length > 1 && onKeys.some(({ apart }) => !("parts" in apart));
}

/**
 * For a transaction that ran key by key: returns one error for all of it if every write failed in the
 * cluster, and otherwise undefined. If it has no writes, its reads are checked instead.
 */
function commonFailure(
  steps: readonly TransactionStep[],
  replies: readonly Reply[],
): StoreFailure | undefined {
  const hasWrites = steps.some(({ plan }) => plan.uses.some(isChange));
  const deciding = replies.filter((_, place) =>
    steps[place]?.plan.uses.some((use) => !hasWrites || isChange(use)),
  );
  if (!deciding.every((reply) => reply instanceof StoreFailure)) return undefined;
  const uncertain = deciding.find((reply) => reply instanceof UncertainFailure);
  if (uncertain === undefined) return deciding[0];
  return new UncertainFailure(`UNCERTAIN ${uncertain.message.replace(/^UNCERTAIN /, "")}`);
}

/**
 * Runs the steps key by key. Consecutive key commands are atomic per key, and any other command runs
 * separately between them.
 */
async function runApart(
  host: ServerHost,
  client: Client,
  steps: readonly TransactionStep[],
): Promise<Reply[]> {
  const replies: Reply[][] = [];
  const planned: PerKeyPlan[] = [];
  for (const { words, apart } of steps) {
    if ("parts" in apart) {
      planned.push(apart);
      continue;
    }
    replies.push(await runTogether(host.databaseOf(client), planned.splice(0)));
    try {
      replies.push([await apart.run(host, client, words)]);
    } catch (error) {
      replies.push([failureOf(error)]);
    }
  }
  replies.push(await runTogether(host.databaseOf(client), planned));
  return replies.flat(1);
}

/**
 * Recognizes a transaction that depends on the old value of only one key, because every other key is first
 * overwritten and then consumed by a multi-key command, as in `SET draft`, `RENAME draft key`. Returns that
 * key, or null.
 */
function targetOf(steps: readonly TransactionStep[]): string | null {
  const kinds = new Map<string, Access["kind"]>();
  const handed = new Set<string>();
  for (const { plan, apart } of steps) {
    for (const use of plan.uses) {
      kinds.set(use.key, kindAfter(kinds.get(use.key), use));
      if (!("parts" in apart)) handed.add(use.key);
    }
  }
  const [target, ...more] = [...kinds].filter(([key, kind]) => kind !== "overwrite" || !handed.has(key));
  return handed.size > 0 && target?.[1] === "write" && more.length === 0 ? target[0] : null;
}

/**
 * Runs all commands within one atomic update of the key `target`, and then stores the final state of the
 * other keys.
 */
async function runAtTarget(
  host: ServerHost,
  client: Client,
  plan: Plan<Reply[]>,
  target: string,
): Promise<Reply[]> {
  const { keyed, queues } = host.databaseOf(client);
  const keys = new Set(plan.uses.map(({ key }) => key));
  await Promise.all([...keys].map((key) => queues.drained(keyed, key)));
  const { slots, trail, replies } = await keyed.updateEntry(
    target,
    (entry) => {
      const slots = new Map([...keys].map((key) => [key, new Slot(undefined)]));
      const own = new Slot(entry?.value, expiryIn(entry), entry?.version);
      slots.set(target, own);
      const trail: Trail = [];
      for (const [key, slot] of slots) slot.noteIn(trail, key);
      const of = (key: string): Slot => slots.get(key) as Slot;
      return { result: { slots, trail, replies: plan.run({ of, read: of }) }, next: own.next() };
    },
    WITH_END,
  );
  keyed.invalidateKey?.(target);
  try {
    for (const [key, { isEmpty, value, expiry }] of slots) {
      if (key === target) continue;
      await (isEmpty
        ? keyed.delete(key)
        : keyed.set(key, storedFormOf(value), expiry.ttlMs, optionsFor(expiry)));
    }
  } catch (error) {
    throw new UncertainFailure(
      `UNCERTAIN some of the keys may have changed, and others have not. ${failureOf(error).message}`,
    );
  }
  for (const [key, event] of trail) host.notifications.publish(client.database, key, [event]);
  return replies;
}
