/** Commands on keys, whatever their values are. */
import { typeOf } from "../collection.ts";
import { Failure } from "../protocol/reply.ts";
import { optionOf, type Text, wordOf } from "../text.ts";
import { lifetimeMsOf } from "./expiry-options.ts";
import { type KeyCommand, type KeyCommands, sum } from "./key-command.ts";
import type { Slot } from "./slot.ts";

const remove: KeyCommand = {
  arity: -2,
  kind: "write",
  step: 1,
  join: sum,
  plan: () => (slot) => {
    const isThere = !slot.isEmpty;
    // Also where nothing is: what a program is loading at the moment must not come after it.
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

/** Whether the time that is left may be replaced by another one. */
type Condition = (leftMs: number, ttlMs: number) => boolean;

const CONDITIONS: Readonly<Record<string, Condition>> = {
  NX: (leftMs) => leftMs === Number.POSITIVE_INFINITY,
  XX: (leftMs) => leftMs !== Number.POSITIVE_INFINITY,
  GT: (leftMs, ttlMs) => ttlMs > leftMs,
  LT: (leftMs, ttlMs) => ttlMs < leftMs,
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
    plan([name = "", , time = "", ...options], nowMs) {
      const conditions = conditionsOf(options);
      const ttlMs = lifetimeMsOf(wordOf(name), time, [unitMs, isPoint], nowMs);
      return (slot) => {
        if (slot.isEmpty || !conditions.every((isMet) => isMet(slot.remainingMs, ttlMs))) return 0;
        slot.expire(ttlMs);
        return 1;
      };
    },
  };
}

/** @param format gives the reply for a value that expires after so long */
function remaining(format: (leftMs: number, nowMs: number) => number): KeyCommand {
  return {
    arity: 2,
    kind: "time",
    plan: (_words, nowMs) => (slot: Slot) => {
      if (slot.isEmpty) return -2;
      return slot.remainingMs === Number.POSITIVE_INFINITY ? -1 : format(slot.remainingMs, nowMs);
    },
  };
}

const seconds = (ms: number): number => Math.round(ms / 1000);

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
    plan: () => (slot) => {
      if (slot.isEmpty || slot.remainingMs === Number.POSITIVE_INFINITY) return 0;
      slot.expire(Number.POSITIVE_INFINITY);
      return 1;
    },
  },
  TTL: remaining(seconds),
  PTTL: remaining((leftMs) => Math.ceil(leftMs)),
  EXPIRETIME: remaining((leftMs, nowMs) => seconds(nowMs + leftMs)),
  PEXPIRETIME: remaining((leftMs, nowMs) => Math.ceil(nowMs + leftMs)),
};
