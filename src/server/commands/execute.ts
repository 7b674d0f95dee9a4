/**
 * Runs commands on keys: each key is read or changed in one step, whoever else writes. Several keys are not changed together.
 */
import { eachOf } from "../../operations/many.ts";
import type { Entry } from "../../operations/updates.ts";
import { STORED } from "../../operations/writes.ts";
import { Failure, OK, type Reply } from "../protocol/reply.ts";
import { keyOf, type Text, wordOf } from "../text.ts";
import type { ClientKeys } from "../tracking/client-keys.ts";
import { failureOf, wrongArity } from "./failures.ts";
import type { KeyCommand, Work } from "./key-command.ts";
import { changeEach, failureAmong } from "./several-changes.ts";
import { Slot, storedFormOf } from "./slot.ts";

/** What is to be done with one key. */
export interface Part {
  readonly key: string;
  readonly kind: KeyCommand["kind"];
  readonly work: Work;
}

export interface Planned {
  readonly parts: readonly Part[];
  readonly join: (replies: readonly Reply[]) => Reply;
}

/** How many keys of one command are under way at a time. */
export const CONCURRENCY = 64;

const only = ([reply = null]: readonly Reply[]): Reply => reply;

/** @throws Failure */
export function planOf(command: KeyCommand, words: readonly Text[], nowMs: number): Planned {
  const { kind, step, join = only, plan } = command;
  if (step === undefined) {
    return { parts: [{ key: keyOf(words[1] as Text), kind, work: plan(words, nowMs) }], join };
  }
  return {
    parts: wordsPerKey(step, words).map((part) => ({
      key: keyOf(part[1] as Text),
      kind,
      work: plan(part, nowMs),
    })),
    join,
  };
}

function wordsPerKey(step: number, words: readonly Text[]): readonly (readonly Text[])[] {
  const [name = ""] = words;
  if ((words.length - 1) % step !== 0) throw wrongArity(wordOf(name));
  const parts: Text[][] = [];
  for (let at = 1; at < words.length; at += step) parts.push([name, ...words.slice(at, at + step)]);
  return parts;
}

/** One command, by the shortest way. */
export function runKeyCommand(
  keyed: ClientKeys,
  command: KeyCommand,
  words: readonly Text[],
  nowMs: number,
): Reply | Promise<Reply> {
  const { blind, step } = command;
  if (step === undefined) {
    const key = keyOf(words[1] as Text);
    const stored = blind?.(words, nowMs) ?? null;
    if (stored !== null) {
      const writing = keyed.set(key, storedFormOf(stored.value), stored.ttlMs);
      return writing === STORED ? OK : writing.then(() => OK);
    }
    return runPart(keyed, { key, kind: command.kind, work: command.plan(words, nowMs) });
  }
  if (blind !== undefined) return setEach(keyed, wordsPerKey(step, words), blind, nowMs);
  const { parts, join } = planOf(command, words, nowMs);
  if (command.kind === "write")
    return changeEach(parts, CONCURRENCY, (part) => runPart(keyed, part)).then(join);
  return eachOf(parts, CONCURRENCY, async (part) => runPart(keyed, part)).then(join);
}

async function setEach(
  keyed: ClientKeys,
  parts: readonly (readonly Text[])[],
  blind: NonNullable<KeyCommand["blind"]>,
  nowMs: number,
): Promise<Reply> {
  // Of several values for one key the last one counts.
  const byKey = new Map(parts.map((words) => [keyOf(words[1] as Text), words]));
  await changeEach([...byKey], CONCURRENCY, async ([key, words]) => {
    const stored = blind(words, nowMs);
    if (stored !== null) await keyed.set(key, storedFormOf(stored.value), stored.ttlMs);
    return OK;
  });
  return OK;
}

function runPart(keyed: ClientKeys, { key, kind, work }: Part): Reply | Promise<Reply> {
  switch (kind) {
    case "read": {
      const held = keyed.peek(key);
      if (held !== undefined) return work(slotOf(held.value, Number.NaN));
      return keyed.get(key).then((value) => work(slotOf(value, Number.NaN)));
    }
    case "time":
      return keyed
        .remainingMs(key)
        .then((leftMs) => work(slotOf(leftMs === undefined ? undefined : "", leftMs ?? 0)));
    case "write":
      return change(keyed, key, work);
  }
}

function slotOf(value: unknown, remainingMs: number): Slot {
  return new Slot(value === undefined ? undefined : { value, remainingMs });
}

/** Changes a key in one step. What the work throws is thrown, and nothing has changed. */
export function change<Result>(
  keyed: ClientKeys,
  key: string,
  work: (slot: Slot) => Result,
): Promise<Result> {
  return keyed.updateEntry(key, (entry: Entry | undefined) => {
    const slot = new Slot(entry);
    const result = work(slot);
    return { result, next: slot.next() };
  });
}

/**
 * Runs several commands: all that concern one key as one change, and keys side by side. A command that fails does not keep
 * the others from their result.
 * @param guard looks at a key first; what it throws is thrown, and nothing has changed
 */
export async function runTogether(
  keyed: ClientKeys,
  commands: readonly Planned[],
  guard: ((slot: Slot) => void) | null = null,
): Promise<Reply[]> {
  const replies: Reply[][] = commands.map(() => []);
  const byKey = new Map<string, { readonly part: Part; readonly tell: (reply: Reply) => void }[]>();
  for (const [place, { parts }] of commands.entries()) {
    for (const [index, part] of parts.entries()) {
      const steps = byKey.get(part.key) ?? [];
      byKey.set(part.key, steps);
      steps.push({ part, tell: (reply) => void ((replies[place] as Reply[])[index] = reply) });
    }
  }
  await eachOf([...byKey], CONCURRENCY, async ([key, steps]) => {
    const runAll = (slot: Slot): void => {
      guard?.(slot);
      for (const { part, tell } of steps) tell(attempt(part.work, slot));
    };
    try {
      if (guard === null && steps.every(({ part }) => part.kind === "read"))
        runAll(slotOf(await keyed.get(key), Number.NaN));
      else {
        await change(keyed, key, runAll);
        if (steps.some(({ part }) => part.kind !== "write")) keyed.giveUp?.(key);
      }
    } catch (error) {
      if (guard !== null) throw error;
      for (const { tell } of steps) tell(failureOf(error));
    }
  });
  return commands.map(({ parts, join }, place) => {
    const own = replies[place] as Reply[];
    const isWrite = parts[0]?.kind === "write";
    return (isWrite ? failureAmong(own) : own.find((reply) => reply instanceof Failure)) ?? join(own);
  });
}

function attempt(work: Work, slot: Slot): Reply {
  try {
    return work(slot);
  } catch (error) {
    return failureOf(error);
  }
}
