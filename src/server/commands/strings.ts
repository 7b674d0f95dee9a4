import { isCollection } from "../collection.ts";
import { Failure, OK, type Reply } from "../protocol/reply.ts";
import { bytesOf, keyOf, type Text, textOf, wordOf } from "../text.ts";
import { boundedCounter, putCount } from "./bounded-counter.ts";
import { NEVER } from "./expiry.ts";
import { expiryOf, type ExpiryOption, expiryOptionAt } from "./expiry-options.ts";
import { wrongArity } from "./failures.ts";
import { type KeyCommand, type KeyCommands, writer } from "./key-command.ts";
import { countOf, decimalSumOf, integerOf, negated, sumOf } from "./numbers.ts";
import { requireLength, paddedCopy } from "./string-length.ts";
import { deleteIf, set } from "./set.ts";
import type { Slot } from "./slot.ts";

const get: KeyCommand = { arity: 2, kind: "read", plan: () => (slot) => slot.text };

function counter(arity: number, by: (words: readonly Text[]) => bigint): KeyCommand {
  return {
    arity,
    kind: "write",
    plan(words) {
      const addend = by(words);
      return (slot) => add(slot, addend);
    },
  };
}

function add(slot: Slot, addend: bigint): bigint {
  const { text } = slot;
  const total = sumOf(text === null ? 0n : integerOf(text), addend);
  putCount(slot, total);
  return total;
}

function setIfMissing(slot: Slot, [, , value]: readonly Text[]): number {
  if (!slot.isEmpty) return 0;
  slot.put("set", value);
  return 1;
}

/** SETEX and PSETEX: SET with a TTL in the unit of the given option. */
function timed(option: "EX" | "PX"): KeyCommand {
  return {
    arity: 4,
    kind: "write",
    isBlind: () => true,
    plan([name = "", , time = "", value], nowMs) {
      const expiry = expiryOf(wordOf(name), { name: option, time }, nowMs);
      return (slot) => {
        slot.put("set", value, expiry);
        return OK;
      };
    },
  };
}

const range: KeyCommand = {
  arity: 4,
  kind: "read",
  plan([, , from = "", to = ""]) {
    const [first, last] = [countOf(from), countOf(to)];
    return ({ text }) => {
      const bytes = bytesOf(text ?? "");
      const at = (place: number): number => (place < 0 ? Math.max(0, bytes.length + place) : place);
      if (first < 0 && last < 0 && first > last) return "";
      return textOf(bytes.subarray(at(first), at(last) + 1));
    };
  },
};

export const STRINGS: KeyCommands = {
  GET: get,
  SET: set,
  SETEX: timed("EX"),
  PSETEX: timed("PX"),
  SETNX: writer(3, setIfMissing),
  GETSET: writer(3, (slot, [, , value]) => {
    const { text } = slot;
    slot.put("set", value, NEVER);
    return text;
  }),
  GETDEL: writer(2, (slot) => {
    const { text } = slot;
    slot.remove();
    return text;
  }),
  GETEX: {
    arity: -2,
    kind: "write",
    setsExpiry: true,
    plan(words, nowMs) {
      let expiry: ExpiryOption | null = null;
      for (let at = 2; at < words.length; at += expiry.time === undefined ? 1 : 2) {
        expiry = expiryOptionAt(words, at, expiry, "PERSIST");
      }
      return (slot) => {
        const { text } = slot;
        if (text === null || expiry === null) return text;
        slot.expire(expiry.time === undefined ? NEVER : expiryOf("getex", expiry, nowMs));
        return text;
      };
    },
  },
  MGET: {
    arity: -2,
    kind: "read",
    step: 1,
    join: (replies) => replies,
    plan: () => (slot) => (isCollection(slot.value) ? null : slot.text),
  },
  MSET: {
    arity: -3,
    kind: "write",
    step: 2,
    join: () => OK,
    isBlind: () => true,
    plan:
      ([, , value]) =>
      (slot) => {
        slot.put("set", value, NEVER);
        return OK;
      },
  },
  MSETNX: {
    arity: -3,
    kind: "write",
    together(words) {
      if (words.length % 2 === 0) throw wrongArity("msetnx");
      const keys = words.filter((_, place) => place % 2 === 1).map(keyOf);
      return {
        uses: keys.map((key) => ({ key, kind: "write" })),
        run(slots) {
          if (keys.some((key) => !slots.of(key).isEmpty)) return 0;
          for (const [place, key] of keys.entries()) slots.of(key).put("set", words[2 * place + 2]);
          return 1;
        },
      };
    },
    plan(words) {
      if (words.length % 2 === 0) throw wrongArity("msetnx");
      // MSETNX must be all or nothing, which is impossible for several keys when each is changed separately.
      if (words.length > 3) {
        throw new Failure(
          "CROSSSLOT Keys in request don't hash to the same slot: MSETNX can set one key here, so set each with SET NX",
        );
      }
      return (slot) => setIfMissing(slot, words);
    },
  },
  STRLEN: { arity: 2, kind: "read", plan: () => (slot) => bytesOf(slot.text ?? "").length },
  GETRANGE: range,
  SUBSTR: range,
  APPEND: writer(3, (slot, [, , more = ""]) => {
    const joined = Buffer.concat([bytesOf(slot.text ?? ""), bytesOf(more)]);
    requireLength(joined.length);
    slot.put("append", textOf(joined));
    return joined.length;
  }),
  SETRANGE: {
    arity: 4,
    kind: "write",
    plan([, , offset = "", part = ""]) {
      const start = countOf(offset);
      if (start < 0) throw new Failure("ERR offset is out of range");
      const bytes = bytesOf(part);
      if (bytes.length > 0) requireLength(start + bytes.length);
      return (slot): Reply => {
        const held = bytesOf(slot.text ?? "");
        if (bytes.length === 0) return held.length;
        const next = paddedCopy(held, start, bytes.length);
        next.set(bytes, start);
        slot.put("setrange", textOf(next));
        return next.length;
      };
    },
  },
  INCR: counter(2, () => 1n),
  DECR: counter(2, () => -1n),
  INCRBY: counter(3, ([, , by = ""]) => integerOf(by)),
  DECRBY: counter(3, ([, , by = ""]) => negated(integerOf(by))),
  INCRBYFLOAT: writer(3, (slot, [, , by = ""]) => {
    const total = decimalSumOf(slot.text ?? "0", by);
    slot.put("incrbyfloat", total);
    return total;
  }),
  INCREX: boundedCounter,
  DELEX: deleteIf,
  DELIFEQ: { ...deleteIf, arity: 3 },
};
