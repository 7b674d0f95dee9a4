/**
 * Runs commands key by key. Each key is read or changed atomically, but a command on several keys is not
 * atomic as a whole.
 */
import type { Clock } from "@phyxius/clock";
import { eachOf } from "../../operations/many.ts";
import type { KeyQueues, KeyStep } from "../key-queues.ts";
import { Failure, type Reply } from "../protocol/reply.ts";
import { keyOf, type Text, wordOf } from "../text.ts";
import type { ClientKeys } from "../tracking/client-keys.ts";
import { failureOf, orFailure, wrongArity } from "./failures.ts";
import type { KeyCommand, Work } from "./key-command.ts";
import { isChange, type PerKeyPlan } from "./plan.ts";
import { changeEach, failureAmong } from "./several-changes.ts";
import type { Slot } from "./slot.ts";

export interface Database {
  readonly keyed: ClientKeys;
  readonly queues: KeyQueues;
}

export interface CommandSources {
  readonly expiryClock: Pick<Clock, "now">;
  readonly random: () => number;
}

type Part = KeyStep<Reply>;

export const CONCURRENCY = 64;

const only = ([reply = null]: readonly Reply[]): Reply => reply;

/**
 * Computes the expiry at execution time, so that queueing and retries do not shorten a lock or a rate limit
 * window.
 */
function plannedAtExecution(
  plan: KeyCommand["plan"],
  words: readonly Text[],
  { expiryClock, random }: CommandSources,
): Work {
  return (slot) => plan(words, expiryClock.now().wallMs, random)(slot);
}

export function partOf(
  { kind, isBlind, isUnconditional, setsExpiry, plan }: KeyCommand,
  words: readonly Text[],
  nowMs: number,
  sources: CommandSources,
): Part {
  const isOverwrite = isBlind?.(words, nowMs) === true;
  const key = keyOf(words[1] as Text);
  // Call `plan` even if it is called again at execution, because it rejects invalid arguments before the
  // command is queued.
  const work = plan(words, nowMs, sources.random);
  return {
    key,
    kind: isOverwrite ? "overwrite" : kind,
    isUnconditional: isOverwrite || isUnconditional?.(words, nowMs),
    work: setsExpiry === true && !isOverwrite ? plannedAtExecution(plan, words, sources) : work,
  };
}

/** Splits a command into one step per key. @throws Failure if the arguments are invalid */
export function planOf(
  command: KeyCommand,
  words: readonly Text[],
  nowMs: number,
  sources: CommandSources,
): PerKeyPlan {
  const { step, join = only } = command;
  const perKey = step === undefined ? [words] : wordsPerKey(step, words);
  return { parts: perKey.map((own) => partOf(command, own, nowMs, sources)), join };
}

function wordsPerKey(step: number, words: readonly Text[]): readonly (readonly Text[])[] {
  const [name = ""] = words;
  if ((words.length - 1) % step !== 0) throw wrongArity(wordOf(name));
  const parts: Text[][] = [];
  for (let at = 1; at < words.length; at += step) parts.push([name, ...words.slice(at, at + step)]);
  return parts;
}

/**
 * Runs one command, queued behind earlier commands on the same keys. Single-key commands take a fast path.
 */
export function runKeyCommand(
  { keyed, queues }: Database,
  command: KeyCommand,
  words: readonly Text[],
  nowMs: number,
  sources: CommandSources,
): Reply | Promise<Reply> {
  if (command.step === undefined) return queues.run(keyed, partOf(command, words, nowMs, sources));
  const { parts, join } = planOf(command, words, nowMs, sources);
  if (command.kind !== "write")
    return eachOf(parts, CONCURRENCY, async (part) => queues.run(keyed, part)).then(join);
  // If MSET names a key twice, only the last value may become visible.
  const writes =
    command.isBlind === undefined ? parts : [...new Map(parts.map((part) => [part.key, part])).values()];
  return changeEach(writes, CONCURRENCY, (part) => queues.run(keyed, part)).then(join);
}

export async function read<Result>(
  { keyed, queues }: Database,
  key: string,
  work: (slot: Slot) => Result,
): Promise<Result> {
  return queues.run(keyed, { key, kind: "read", work });
}

export function readEach<Result>(
  database: Database,
  keys: readonly Text[],
  work: (slot: Slot) => Result,
): Promise<Result[]> {
  return eachOf(keys, CONCURRENCY, (key) => read(database, keyOf(key), work));
}

/**
 * Changes a key atomically. If `work` throws, the error is passed on and the key is unchanged.
 * @param isUnconditional see `KeyCommand.isUnconditional`
 */
export async function change<Result>(
  { keyed, queues }: Database,
  key: string,
  work: (slot: Slot) => Result,
  isUnconditional = false,
): Promise<Result> {
  return queues.run(keyed, { key, kind: "write", isUnconditional, work });
}

/**
 * Whether a sequence of steps on one key is independent of the key's old value. Steps after an overwrite
 * never see that value.
 */
function areUnconditional(parts: readonly Part[]): boolean {
  const first = parts.find(({ kind, isUnconditional }) => kind === "overwrite" || isUnconditional !== true);
  return first === undefined || first.kind === "overwrite" || !parts.some(isChange);
}

/**
 * Runs several commands. All steps on one key form one atomic change, and different keys run concurrently. A
 * failing command does not affect the results of the others.
 * @param guard checks each key before its steps run. If it throws, the error is passed on and the key is
 * unchanged.
 */
export async function runTogether(
  database: Database,
  commands: readonly PerKeyPlan[],
  guard: ((slot: Slot) => void) | null = null,
): Promise<Reply[]> {
  const replies: Reply[][] = commands.map(() => []);
  const byKey = new Map<string, { readonly part: Part; readonly emit: (reply: Reply) => void }[]>();
  for (const [place, { parts }] of commands.entries()) {
    for (const [index, part] of parts.entries()) {
      const steps = byKey.get(part.key) ?? [];
      byKey.set(part.key, steps);
      steps.push({ part, emit: (reply) => void ((replies[place] as Reply[])[index] = reply) });
    }
  }
  // Commands without keys, such as TIME, run as part of the atomic operation on the first key.
  const [firstKey] = byKey.keys();
  const keyless = commands.filter(({ parts }) => parts.length === 0);
  const keylessReplies = new Map<PerKeyPlan, Reply>();
  await eachOf([...byKey], CONCURRENCY, async ([key, steps]) => {
    const added = key === firstKey ? keyless : [];
    const runAll = (slot: Slot): readonly Reply[] => {
      guard?.(slot);
      return [
        ...steps.map(({ part }) => orFailure(() => part.work(slot))),
        ...added.map(({ join }) => join([])),
      ];
    };
    try {
      const isRead = guard === null && steps.every(({ part }) => part.kind === "read");
      const results = await (isRead
        ? read(database, key, runAll)
        : change(database, key, runAll, guard === null && areUnconditional(steps.map(({ part }) => part))));
      for (const [place, { emit }] of steps.entries()) emit(results[place] as Reply);
      for (const [place, command] of added.entries())
        keylessReplies.set(command, results[steps.length + place] as Reply);
      if (!isRead && steps.some(({ part }) => !isChange(part))) database.keyed.invalidateKey?.(key);
    } catch (error) {
      if (guard !== null) throw error;
      for (const { emit } of steps) emit(failureOf(error));
    }
  });
  return commands.map((command, place) => {
    const { parts, join } = command;
    const own = replies[place] as Reply[];
    return (
      (parts.some(isChange) ? failureAmong(own) : own.find((reply) => reply instanceof Failure)) ??
      keylessReplies.get(command) ??
      join(own)
    );
  });
}
