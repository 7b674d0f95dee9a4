import { namesOf, valueOf, valuesOf, withMembers } from "../collection.ts";
import { Failure, Members } from "../protocol/reply.ts";
import type { Text } from "../text.ts";
import { reader, removeFrom, sample, sampleCountOf, scanner } from "./collection-commands.ts";
import { syntaxError } from "./failures.ts";
import { type KeyCommands, writer } from "./key-command.ts";
import { countOf, isInteger } from "./numbers.ts";
import type { Slot } from "./slot.ts";

export function addTo(slot: Slot, members: readonly Text[]): number {
  const held = slot.collection("set");
  const next = withMembers(held, members);
  if (next.size > held.size) slot.put("sadd", next);
  return next.size - held.size;
}

export const SETS: KeyCommands = {
  SADD: writer(-3, (slot, words) => addTo(slot, words.slice(2))),
  SREM: writer(-3, (slot, words) => removeFrom(slot, "set", "srem", words.slice(2))),
  SCARD: reader("set", 2, ({ size }) => size),
  SMEMBERS: reader("set", 2, (set) => new Members(namesOf(set))),
  SISMEMBER: reader("set", 3, (set, [member = ""]) => Number(valueOf(set, member) !== null)),
  SMISMEMBER: reader("set", -3, (set, members) =>
    valuesOf(set, members).map((value) => Number(value !== null)),
  ),
  SSCAN: scanner("set"),
  SRANDMEMBER: {
    arity: -2,
    kind: "read",
    plan([, , given, ...more], _nowMs, random) {
      if (more.length > 0) throw syntaxError();
      const count = sampleCountOf(given ?? "1");
      return (slot) => {
        const members = sample(slot.collection("set"), count, random).map(([member]) => member);
        return given === undefined ? (members[0] ?? null) : members;
      };
    },
  },
  SPOP: {
    arity: -2,
    kind: "write",
    plan([, , given, ...more], _nowMs, random) {
      if (more.length > 0) throw syntaxError();
      const count = isInteger(given ?? "1") ? countOf(given ?? "1") : -1;
      if (count < 0) throw new Failure("ERR value is out of range, must be positive");
      return (slot) => {
        const members = sample(slot.collection("set"), count, random).map(([member]) => member);
        removeFrom(slot, "set", "spop", members);
        return given === undefined ? (members[0] ?? null) : new Members(members);
      };
    },
  },
};
