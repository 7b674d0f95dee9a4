import { type Field, fieldsOf, namesOf, valueOf, valuesOf, withFields } from "../collection.ts";
import { Failure, OK, PairList, Pairs, type Reply } from "../protocol/reply.ts";
import { bytesOf, optionOf, type Text, wordOf } from "../text.ts";
import { reader, removeFrom, sample, sampleCountOf, scanner } from "./collection-commands.ts";
import { syntaxError, wrongArity } from "./failures.ts";
import { type KeyCommand, type KeyCommands, writer } from "./key-command.ts";
import { decimalSumOf, integerOf, isDecimal, isFiniteDecimal, isInteger, sumOf } from "./numbers.ts";

function setter(answer: (added: number) => Reply): KeyCommand {
  return {
    arity: -4,
    kind: "write",
    plan(words) {
      if (words.length % 2 !== 0) throw wrongArity(wordOf(words[0] as Text));
      const fields: Field[] = [];
      for (let at = 2; at < words.length; at += 2) fields.push([words[at] as Text, words[at + 1] as Text]);
      return (slot) => {
        const held = slot.collection("hash");
        const next = withFields(held, fields);
        slot.put("hset", next);
        return answer(next.size - held.size);
      };
    },
  };
}

/** @param adderOf validates the increment, and returns a function that adds it to a field's value */
function counter(
  event: "hincrby" | "hincrbyfloat",
  adderOf: (by: Text) => (held: Text) => bigint | string,
): KeyCommand {
  return {
    arity: 4,
    kind: "write",
    plan([, , name = "", by = ""]) {
      const add = adderOf(by);
      return (slot) => {
        const hash = slot.collection("hash");
        const total = add(valueOf(hash, name) ?? "0");
        slot.put(event, withFields(hash, [[name, String(total)]]));
        return total;
      };
    },
  };
}

export const HASHES: KeyCommands = {
  HGET: reader("hash", 3, (hash, [name = ""]) => valueOf(hash, name)),
  HMGET: reader("hash", -3, valuesOf),
  HGETALL: reader("hash", 2, (hash) => new Pairs(fieldsOf(hash))),
  HKEYS: reader("hash", 2, namesOf),
  HVALS: reader("hash", 2, (hash) => fieldsOf(hash).map(([, value]) => value)),
  HLEN: reader("hash", 2, ({ size }) => size),
  HEXISTS: reader("hash", 3, (hash, [name = ""]) => Number(valueOf(hash, name) !== null)),
  HSTRLEN: reader("hash", 3, (hash, [name = ""]) => bytesOf(valueOf(hash, name) ?? "").length),
  HSCAN: scanner("hash"),
  HRANDFIELD: {
    arity: -2,
    kind: "read",
    plan([, , given, option, ...more], _nowMs, random) {
      const count = sampleCountOf(given ?? "1");
      if (more.length > 0 || (option !== undefined && optionOf(option) !== "WITHVALUES")) throw syntaxError();
      return (slot) => {
        const fields = sample(slot.collection("hash"), count, random);
        if (given === undefined) return fields[0]?.[0] ?? null;
        return option === undefined ? fields.map(([name]) => name) : new PairList(fields);
      };
    },
  },
  HSET: setter((added) => added),
  HMSET: setter(() => OK),
  HSETNX: writer(4, (slot, [, , name = "", value = ""]) => {
    const hash = slot.collection("hash");
    if (valueOf(hash, name) !== null) return 0;
    slot.put("hset", withFields(hash, [[name, value]]));
    return 1;
  }),
  HDEL: writer(-3, (slot, words) => removeFrom(slot, "hash", "hdel", words.slice(2))),
  HINCRBY: counter("hincrby", (by) => {
    const addend = integerOf(by);
    return (held) => {
      if (!isInteger(held)) throw new Failure("ERR hash value is not an integer");
      return sumOf(integerOf(held), addend);
    };
  }),
  HINCRBYFLOAT: counter("hincrbyfloat", (by) => {
    if (!isFiniteDecimal(by)) throw new Failure("ERR value is NaN or Infinity");
    return (held) => {
      if (!isDecimal(held)) throw new Failure("ERR hash value is not a float");
      return decimalSumOf(held, by);
    };
  }),
};
