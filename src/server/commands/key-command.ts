import type { Reply } from "../protocol/reply.ts";
import type { Text } from "../text.ts";
import type { Plan } from "./plan.ts";
import type { Slot } from "./slot.ts";

/** What a command does with a key. May be called more than once. */
export type Work = (slot: Slot) => Reply;

/** A command on keys, each of which is read or changed by itself. */
export interface KeyCommand {
  /** How many words there are, the name included; negative for at least so many. */
  readonly arity: number;
  /** `read` and `time` change nothing; `time` needs to know nothing but when the value ends. */
  readonly kind: "read" | "time" | "write";
  /** How many words belong to each of several keys; left out where there is one, and all others are about it. */
  readonly step?: 1 | 2;
  /** Of the replies for several keys, the one. */
  readonly join?: (replies: readonly Reply[]) => Reply;
  /**
   * Reads the words, from the name on; for one of several keys, these are the name and the words of that key.
   * @throws Failure
   */
  readonly plan: (words: readonly Text[], nowMs: number, random: () => number) => Work;
  /** It may set an expiry time. Unless it is blind, `plan` is called again with the time at which it executes. */
  readonly setsExpiry?: boolean;
  /** Takes the place of `plan` where several keys can be changed in one step. @throws Failure */
  readonly together?: (words: readonly Text[]) => Plan;
  /** Whether the words say to store a value, whatever is there. Every policy can do that. */
  readonly isBlind?: (words: readonly Text[], nowMs: number) => boolean;
  /**
   * Whether what it writes is the same whatever is there, and its reply says no more than that something was. Policies that cannot
   * update a key in one step can do that: see `read-then-write.ts`.
   */
  readonly isUnconditional?: (words: readonly Text[], nowMs: number) => boolean;
}

export type KeyCommands = Readonly<Record<string, KeyCommand>>;

/** Whether there are as many words as a command of that arity has. */
export function hasArity(words: readonly Text[], arity: number): boolean {
  return arity < 0 ? words.length >= -arity : words.length === arity;
}

export function sum(replies: readonly Reply[]): number {
  return replies.reduce<number>((total, reply) => total + Number(reply), 0);
}
