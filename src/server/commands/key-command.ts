import type { Reply } from "../protocol/reply.ts";
import type { Text } from "../text.ts";
import type { Plan } from "./plan.ts";
import type { Slot } from "./slot.ts";

/** The effect of a command on one key. It may be called more than once, because updates are retried. */
export type Work = (slot: Slot) => Reply;

/** A command that reads or changes each of its keys independently. */
export interface KeyCommand {
  /** The number of words including the command name. A negative arity -N means at least N words. */
  readonly arity: number;
  /**
   * `read` and `time` commands change nothing. A `time` command needs only the key's expiry, not its value.
   */
  readonly kind: "read" | "time" | "write";
  /** For a multi-key command, the number of arguments per key. Absent for a single-key command. */
  readonly step?: 1 | 2;
  /** Combines the per-key replies of a multi-key command into one reply. */
  readonly join?: (replies: readonly Reply[]) => Reply;
  /**
   * Parses the command's words, starting with its name. A multi-key command is planned once per key, with
   * only that key's arguments.
   * @throws Failure
   */
  readonly plan: (words: readonly Text[], nowMs: number, random: () => number) => Work;
  /**
   * Whether the command may set an expiry. If so, `plan` is called again at execution time, unless the
   * command does not read the old value (`isBlind`).
   */
  readonly setsExpiry?: boolean;
  /** Used instead of `plan` when the policy can change several keys atomically. @throws Failure */
  readonly together?: (words: readonly Text[]) => Plan;
  /**
   * Whether these arguments store a value without reading the old one. Every policy supports such a write.
   */
  readonly isBlind?: (words: readonly Text[], nowMs: number) => boolean;
  /**
   * Whether the write is independent of the old value, and the reply reveals at most whether the key existed.
   * Even policies without atomic updates can run such a command: see `read-then-write.ts`.
   */
  readonly isUnconditional?: (words: readonly Text[], nowMs: number) => boolean;
}

export type KeyCommands = Readonly<Record<string, KeyCommand>>;

/** Creates a command that changes one key, and whose arguments need no validation before it runs. */
export function writer(arity: number, change: (slot: Slot, words: readonly Text[]) => Reply): KeyCommand {
  return { arity, kind: "write", plan: (words) => (slot) => change(slot, words) };
}

export function hasArity(words: readonly Text[], arity: number): boolean {
  return arity < 0 ? words.length >= -arity : words.length === arity;
}

export function sum(replies: readonly Reply[]): number {
  return replies.reduce<number>((total, reply) => total + Number(reply), 0);
}
