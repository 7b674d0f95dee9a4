import { typeOf } from "../collection.ts";
import { Failure } from "../protocol/reply.ts";
import { optionOf, type Text, wordOf } from "../text.ts";
import { type Expiry, NEVER } from "./expiry.ts";
import { expiryOfTime } from "./expiry-options.ts";
import { type KeyCommand, type KeyCommands, sum } from "./key-command.ts";
import type { Slot } from "./slot.ts";

const remove: KeyCommand = {
  arity: -2,
  kind: "write",
  step: 1,
  join: sum,
  isUnconditional: () => true,
  plan: () => (slot) => {
    const isThere = !slot.isEmpty;
    // Delete even a missing key, so that a `getOrLoad` in progress cannot store its stale value after the
    // DEL.
    slot.remove();
    return isThere ? 1 : 0;
  },
};

const exists: KeyCommand = {
  arity: -2,
  kind: "read",
  step: 1,
  join: sum,
  plan: () => (slot) => (slot.isEmpty ? 0 : 1),
};

/** A condition of EXPIRE (NX, XX, GT or LT): whether `next` may replace the current expiry. */
type Condition = (held: Expiry, next: Expiry) => boolean;

const CONDITIONS: Readonly<Record<string, Condition>> = {
  NX: (held) => held === NEVER,
  XX: (held) => held !== NEVER,
  GT: (held, next) => next.endMs > held.endMs,
  LT: (held, next) => next.endMs < held.endMs,
};

function conditionsOf(options: readonly Text[]): readonly Condition[] {
  const names = new Set(options.map(optionOf));
  const unknown = options.find((option) => !Object.hasOwn(CONDITIONS, optionOf(option)));
  if (unknown !== undefined) throw new Failure(`ERR Unsupported option ${wordOf(unknown)}`);
  if (names.has("NX") && names.size > 1) {
    throw new Failure("ERR NX and XX, GT or LT options at the same time are not compatible");
  }
  if (names.has("GT") && names.has("LT")) {
    throw new Failure("ERR GT and LT options at the same time are not compatible");
  }
  return [...names].map((name) => CONDITIONS[name] as Condition);
}

function expire(unitMs: number, isPoint: boolean): KeyCommand {
  return {
    arity: -3,
    kind: "write",
    isUnconditional: (words) => words.length === 3,
    setsExpiry: true,
    plan([name = "", , time = "", ...options], nowMs) {
      const conditions = conditionsOf(options);
      const expiry = expiryOfTime(wordOf(name), time, [unitMs, isPoint], nowMs);
      return (slot) => {
        if (slot.isEmpty || !conditions.every((isMet) => isMet(slot.expiry, expiry))) return 0;
        slot.expire(expiry);
        return 1;
      };
    },
  };
}

function remaining(format: (expiry: Expiry, nowMs: number) => number): KeyCommand {
  return {
    arity: 2,
    kind: "time",
    plan: (_words, nowMs) => (slot: Slot) => {
      if (slot.isEmpty) return -2;
      return slot.expiry === NEVER ? -1 : format(slot.expiry, nowMs);
    },
  };
}

const seconds = (ms: number): number => Math.round(ms / 1000);

function leftMs({ endMs, ttlMs }: Expiry, nowMs: number): number {
  return Math.max(1, Math.ceil(Math.min(ttlMs, endMs - nowMs)));
}

export const KEYS: KeyCommands = {
  DEL: remove,
  UNLINK: remove,
  EXISTS: exists,
  TOUCH: exists,
  TYPE: { arity: 2, kind: "read", plan: () => (slot) => ({ status: typeOf(slot.value) }) },
  EXPIRE: expire(1000, false),
  PEXPIRE: expire(1, false),
  EXPIREAT: expire(1000, true),
  PEXPIREAT: expire(1, true),
  PERSIST: {
    arity: 2,
    kind: "write",
    isUnconditional: () => true,
    plan: () => (slot) => {
      if (slot.isEmpty || slot.expiry === NEVER) return 0;
      slot.expire(NEVER);
      return 1;
    },
  },
  TTL: remaining((expiry, nowMs) => seconds(leftMs(expiry, nowMs))),
  PTTL: remaining(leftMs),
  EXPIRETIME: remaining(({ endMs }) => seconds(endMs)),
  PEXPIRETIME: remaining(({ endMs }) => Math.round(endMs)),
};
