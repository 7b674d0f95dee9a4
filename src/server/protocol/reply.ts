import type { Text } from "../text.ts";

/**
 * Texts are sent as bulk strings, numbers as integers, and null as the protocol's null. RESP2 clients receive
 * booleans as 1 and
 * 0. A `Failure` inside a list is one result among several, while a thrown `Failure` is the whole reply.
 */
export type Reply =
  | Text
  | number
  | bigint
  | boolean
  | Decimal
  | Verbatim
  | null
  | Status
  | Failure
  | Pairs
  | Members
  | Push
  | Several
  | readonly Reply[];

/** A RESP simple string, such as OK. */
export interface Status {
  readonly status: string;
}

/** A RESP3 double, or a big number if `isWhole` is set. RESP2 clients receive it as a string. */
export class Decimal {
  readonly text: string;
  readonly isWhole: boolean;

  constructor(text: string, isWhole = false) {
    this.text = text;
    this.isWhole = isWhole;
  }
}

/** A RESP3 verbatim string, with a three-letter format such as "txt". RESP2 clients receive only the text. */
export class Verbatim {
  readonly form: string;
  readonly text: Text;

  constructor(form: string, text: Text) {
    this.form = form;
    this.text = text;
  }
}

export const OK: Status = { status: "OK" };
/**
 * The null reply of a command that otherwise returns an array. RESP2 encodes it differently from a null
 * string.
 */
export const NO_LIST: Status = { status: "" };
export const QUEUED: Status = { status: "QUEUED" };

/** An error reply. The first word of its message is an error code, such as WRONGTYPE. */
export class Failure extends Error {}

/** A RESP3 map. RESP2 clients receive a flat array of names and values. */
export class Pairs {
  readonly entries: readonly (readonly [Reply, Reply])[];

  constructor(entries: readonly (readonly [Reply, Reply])[]) {
    this.entries = entries;
  }
}

/** Pairs whose names may repeat. RESP3 clients receive an array of pairs, and RESP2 clients a flat array. */
export class PairList extends Pairs {}

/** A RESP3 set. RESP2 clients receive an array. */
export class Members {
  readonly members: readonly Reply[];

  constructor(members: readonly Reply[]) {
    this.members = members;
  }
}

/** A RESP3 push message, which is either unsolicited or takes the place of a reply, as for SUBSCRIBE. */
export class Push {
  readonly parts: readonly Reply[];

  constructor(parts: readonly Reply[]) {
    this.parts = parts;
  }
}

/** Zero or more separate replies to one command, as SUBSCRIBE sends for several channels. */
export class Several {
  readonly replies: readonly Reply[];

  constructor(replies: readonly Reply[]) {
    this.replies = replies;
  }
}
