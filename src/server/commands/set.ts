import { OK } from "../protocol/reply.ts";
import { bytesOf, optionOf, type Text } from "../text.ts";
import { type Expiry, NEVER } from "./expiry.ts";
import { expiryOf, type ExpiryOption, expiryOptionAt } from "./expiry-options.ts";
import { syntaxError } from "./failures.ts";
import type { KeyCommand } from "./key-command.ts";
import type { Slot } from "./slot.ts";

type Condition = (slot: Slot) => boolean;

interface SetOptions {
  readonly condition: Condition | null;
  readonly returnsOld: boolean;
  /** The new expiry. Undefined for KEEPTTL, which keeps the key's current expiry. */
  readonly expiry: Expiry | undefined;
}

const CONDITIONS: Readonly<Record<string, (text: Text) => Condition>> = {
  IFEQ:
    (text) =>
    ({ text: held }) =>
      held !== null && isSame(held, text),
  IFNE:
    (text) =>
    ({ text: held }) =>
      held === null || !isSame(held, text),
};

const isThere: Condition = (slot) => !slot.isEmpty;
const isMissing: Condition = (slot) => slot.isEmpty;

const NO_OPTIONS: SetOptions = { condition: null, returnsOld: false, expiry: NEVER };

function readOptions(words: readonly Text[], nowMs: number): SetOptions {
  if (words.length === 3) return NO_OPTIONS;
  let condition: Condition | null = null;
  let returnsOld = false;
  let given: ExpiryOption | null = null;
  const setCondition = (next: Condition): void => {
    if (condition !== null && condition !== next) throw syntaxError();
    condition = next;
  };
  for (let at = 3; at < words.length; at++) {
    const option = optionOf(words[at] as Text);
    const compare = CONDITIONS[option];
    if (option === "NX") setCondition(isMissing);
    else if (option === "XX") setCondition(isThere);
    else if (compare !== undefined && at + 1 < words.length) setCondition(compare(words[++at] as Text));
    else if (option === "GET") returnsOld = true;
    else {
      given = expiryOptionAt(words, at, given, "KEEPTTL");
      if (given.time !== undefined) at++;
    }
  }
  if (given === null) return { condition, returnsOld, expiry: NEVER };
  const expiry = given.time === undefined ? undefined : expiryOf("set", given, nowMs);
  return { condition, returnsOld, expiry };
}

export const set: KeyCommand = {
  arity: -3,
  kind: "write",
  isBlind(words, nowMs) {
    const { condition, returnsOld, expiry } = readOptions(words, nowMs);
    return condition === null && !returnsOld && expiry !== undefined && expiry.ttlMs > 0;
  },
  // Whether the SET does not depend on the old value. Unlike `isBlind`, this is also true if the expiry is in
  // the past, in which case the SET deletes the key instead of storing a value.
  isUnconditional(words, nowMs) {
    const { condition, returnsOld, expiry } = readOptions(words, nowMs);
    return condition === null && !returnsOld && expiry !== undefined;
  },
  setsExpiry: true,
  plan(words, nowMs) {
    const value = words[2] as Text;
    const { condition, returnsOld, expiry } = readOptions(words, nowMs);
    return (slot) => {
      const held = returnsOld ? slot.text : null;
      const isSet = condition === null || condition(slot);
      if (isSet) slot.put("set", value, expiry);
      if (returnsOld) return held;
      return isSet ? OK : null;
    };
  },
};

export function isSame(one: Text, other: Text): boolean {
  if (typeof one === "string" || typeof other === "string") return one === other;
  return bytesOf(one).equals(bytesOf(other));
}

/** DELEX, and DELIFEQ, which is short for DELEX with the IFEQ condition. */
export const deleteIf: KeyCommand = {
  arity: -2,
  kind: "write",
  isUnconditional: (words) => words.length === 2,
  plan([name = "", , option, text, ...more]) {
    const isShort = optionOf(name) === "DELIFEQ";
    const [condition, compared] = isShort ? ["IFEQ", option] : [option && optionOf(option), text];
    const isWhole = isShort ? text === undefined : more.length === 0;
    const compare = condition === undefined ? () => isThere : CONDITIONS[condition];
    if (!isWhole || compare === undefined || (condition !== undefined && compared === undefined)) {
      throw syntaxError();
    }
    const isMet = compare(compared ?? "");
    return (slot) => {
      const isDeleted = !slot.isEmpty && isMet(slot);
      // Like DEL, the plain form also removes a stale value, and stops a running load.
      if (isDeleted || condition === undefined) slot.remove();
      return isDeleted ? 1 : 0;
    };
  },
};
