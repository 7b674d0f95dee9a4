/**
 * Generates random wire messages field by field. All types are equally likely, and fields take extreme
 * values.
 */
import type { Configuration, Member } from "../../../src/base/configuration.ts";
import type { Votes } from "../../../src/base/votes.ts";
import type { CacheRecord } from "../../../src/base/record.ts";
import type { Revision, Version } from "../../../src/base/version.ts";
import { BRANCHES, DEPTH_MAX, type TreePath } from "../../../src/base/tree-path.ts";
import type { HeldVersion, Json, Message } from "../../../src/base/messages.ts";
import { type RandomInt, oneOf } from "../harness/random.ts";

/** Boundaries at which a varint grows by a byte, or at which 32-bit shifts would lose bits. */
const NUMBERS = [
  0,
  1,
  2,
  127,
  128,
  129,
  16_383,
  16_384,
  2_147_483_648,
  4_294_967_297,
  Number.MAX_SAFE_INTEGER,
];
const TEXTS = [
  "",
  "a",
  "n1",
  "\u00e9",
  "\u00ff",
  "\u0100",
  "\u6771\u4eac",
  "\u{1f352}",
  "\ufeffa",
  "a name of 24 characters.",
  "a name of 25 characters..",
  "a".repeat(70),
  `${"a".repeat(200)}\u6771`,
];
/** A text longer than many frames combined. It is expensive, so only one in `LONG_TEXT_IN` texts uses it. */
const LONG_TEXT = "long ".repeat(2000);
const LONG_TEXT_IN = 500;
const TIMES = [0, -1.5, 0.1, 1_766_453_292_123.25, Number.MAX_VALUE];
const BODIES: readonly Json[] = [null, true, 0, "\u{1f352}", [], [1, [null]], { a: { b: "\u0000" } }];
const ITEMS_MAX = 4;

type Draw<Type> = (pick: RandomInt) => Type;
type Fields<Type extends Message["type"]> = Omit<Extract<Message, { readonly type: Type }>, "type">;

const number: Draw<number> = (pick) => oneOf(pick, NUMBERS);
/** Incarnations and revisions count from 1. */
const ordinal: Draw<number> = (pick) => Math.max(1, number(pick));
const text: Draw<string> = (pick) => (pick(LONG_TEXT_IN) === 0 ? LONG_TEXT : oneOf(pick, TEXTS));
const flag: Draw<boolean> = (pick) => pick(2) === 0;
const maybe = <Type>(draw: Draw<Type>, pick: RandomInt): Type | null => (flag(pick) ? draw(pick) : null);

function many<Type>(draw: Draw<Type>, pick: RandomInt): Type[] {
  return Array.from({ length: pick(ITEMS_MAX) }, () => draw(pick));
}

function revision(pick: RandomInt): Revision {
  const plain = { number: ordinal(pick), node: text(pick), incarnation: number(pick) };
  if (flag(pick)) return plain;
  return { ...plain, touch: { number: ordinal(pick), node: text(pick), incarnation: number(pick) } };
}

function version(pick: RandomInt): Version {
  const plain = { counter: number(pick), node: text(pick), incarnation: ordinal(pick) };
  return flag(pick) ? plain : { ...plain, revision: revision(pick) };
}

function record(pick: RandomInt): CacheRecord {
  const plain = {
    key: text(pick),
    version: version(pick),
    value: maybe(text, pick),
    expireAtMs: oneOf(pick, TIMES),
    operation: number(pick),
  };
  return flag(pick) ? plain : { ...plain, changes: many(version, pick) };
}

const held: Draw<HeldVersion> = (pick) => ({ key: text(pick), version: version(pick) });

function members(pick: RandomInt): Member[] {
  const ids = ["a", "b", "b1", "\u6771"].filter((_, place) => place === 0 || flag(pick));
  return ids.map((id) => ({ id, zone: maybe(text, pick) }));
}

function configuration(pick: RandomInt): Configuration {
  return { epoch: number(pick), members: members(pick), previous: maybe(members, pick) };
}

function votes(pick: RandomInt): Votes {
  const proposal = () => ({ ballot: version(pick), configuration: configuration(pick) });
  return { promised: maybe(version, pick), accepted: maybe(proposal, pick) };
}

function path(pick: RandomInt): TreePath {
  const depth = pick(DEPTH_MAX + 1);
  let bits = 0;
  for (let level = 0; level < depth; level++) bits = bits * BRANCHES + pick(BRANCHES);
  return { depth, bits };
}

const request = (pick: RandomInt) => ({ incarnation: number(pick), request: number(pick) });
const reply = (pick: RandomInt) => ({
  ...request(pick),
  requester: number(pick),
  known: many(() => ({ node: text(pick), incarnation: number(pick) }), pick),
});
const channel = (pick: RandomInt) => ({ channel: number(pick), sequence: number(pick) });
const policy = (pick: RandomInt) => ({ record: maybe(record, pick), body: oneOf(pick, BODIES) });

const MESSAGES: { readonly [Type in Message["type"]]: Draw<Fields<Type>> } = {
  read: (pick) => ({ ...request(pick), key: text(pick), wants: flag(pick) ? "record" : "version" }),
  "read-reply"(pick) {
    const found = maybe(record, pick);
    return {
      ...reply(pick),
      isFull: flag(pick),
      record: found,
      version: found?.version ?? maybe(version, pick),
    };
  },
  store: (pick) => ({ ...request(pick), record: record(pick) }),
  "store-reply"(pick) {
    const ends = [
      { isStored: false },
      { isStored: true },
      { isStored: true, newer: version(pick) },
      { isStored: false, isAhead: true },
    ];
    return { ...reply(pick), ...oneOf(pick, ends) };
  },
  erase: (pick) => ({ ...request(pick), key: text(pick) }),
  ping: request,
  pong: reply,
  pull: (pick) => ({
    ...request(pick),
    after: maybe(text, pick),
    upTo: maybe(text, pick),
    held: many(held, pick),
  }),
  "pull-reply": (pick) => ({
    ...reply(pick),
    records: many(record, pick),
    coveredTo: maybe(text, pick),
    missing: many(text, pick),
    votes: votes(pick),
    ...(flag(pick) && { forgotten: number(pick) }),
  }),
  inform: (pick) => ({ ...request(pick), configuration: configuration(pick) }),
  vote: (pick) => ({
    ...request(pick),
    epoch: number(pick),
    ballot: version(pick),
    configuration: maybe(configuration, pick),
  }),
  "vote-reply": (pick) => ({ ...reply(pick), isGranted: flag(pick), votes: votes(pick) }),
  "take-over": (pick) => ({ ...request(pick), epoch: number(pick) }),
  configuration: (pick) => ({ ...reply(pick), configuration: configuration(pick) }),
  watch: (pick) => ({ ...request(pick), ...held(pick) }),
  "watch-reply": (pick) => ({
    ...reply(pick),
    ...channel(pick),
    isWatched: flag(pick),
    remainingMs: maybe(() => oneOf(pick, TIMES), pick),
  }),
  renew: request,
  "renew-reply": (pick) => ({ ...reply(pick), ...channel(pick) }),
  // The holder is an incarnation. On the wire, 0 marks the envelope of a request with a context.
  invalidate: (pick) => ({ ...request(pick), ...channel(pick), holder: ordinal(pick), key: text(pick) }),
  tree: (pick) => ({
    ...request(pick),
    ranges: many(() => ({ ...path(pick), digest: number(pick) }), pick),
  }),
  "tree-reply"(pick) {
    const digests = () => (flag(pick) ? [] : Array.from({ length: BRANCHES }, () => number(pick)));
    return {
      ...reply(pick),
      branches: many(() => ({ ...path(pick), digests: digests(), held: many(held, pick) }), pick),
    };
  },
  fetch: (pick) => ({ ...request(pick), keys: many(text, pick) }),
  settle: (pick) => ({ ...request(pick), records: many(record, pick) }),
  "settle-reply": (pick) => ({ ...reply(pick), refused: many(text, pick) }),
  forget: (pick) => ({ ...request(pick), held: many(held, pick) }),
  policy: (pick) => ({ ...request(pick), ...policy(pick), kind: text(pick), key: text(pick) }),
  "policy-reply": (pick) => ({ ...reply(pick), ...policy(pick) }),
};
const TYPES = Object.keys(MESSAGES) as readonly Message["type"][];

export function drawMessage(pick: RandomInt): Message {
  const type = oneOf(pick, TYPES);
  return { type, ...MESSAGES[type](pick) } as Message;
}
