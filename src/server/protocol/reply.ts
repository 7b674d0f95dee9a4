/** What clients are answered. */
import type { Text } from "../text.ts";

/**
 * Texts go as bulk strings, whole numbers as integers, null as whatever the client's protocol has for nothing. Older clients get 1 and 0
 * for true and false. A `Failure` within a list is one of several results; thrown, it is the only one.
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

/** A word such as OK. */
export interface Status {
  readonly status: string;
}

/** A number with a fraction, or one of any length; older clients get it as text. */
export class Decimal {
  readonly text: string;
  readonly isWhole: boolean;

  constructor(text: string, isWhole = false) {
    this.text = text;
    this.isWhole = isWhole;
  }
}

/** A text whose form has a name of three letters; older clients get the text alone. */
export class Verbatim {
  readonly form: string;
  readonly text: Text;

  constructor(form: string, text: Text) {
    this.form = form;
    this.text = text;
  }
}

export const OK: Status = { status: "OK" };
/** Nothing, where older clients expect a list. */
export const NO_LIST: Status = { status: "" };
export const QUEUED: Status = { status: "QUEUED" };

/** What went wrong; the first word is for programs. */
export class Failure extends Error {}

/** A map; older clients get its names and values in one list. */
export class Pairs {
  readonly entries: readonly (readonly [Reply, Reply])[];

  constructor(entries: readonly (readonly [Reply, Reply])[]) {
    this.entries = entries;
  }
}

/** Pairs whose names may repeat: a list of lists, and for older clients one flat list. */
export class PairList extends Pairs {}

/** A set; older clients get a list. */
export class Members {
  readonly members: readonly Reply[];

  constructor(members: readonly Reply[]) {
    this.members = members;
  }
}

/** Sent unasked, or instead of an answer. */
export class Push {
  readonly parts: readonly Reply[];

  constructor(parts: readonly Reply[]) {
    this.parts = parts;
  }
}

/** Some commands have more than one answer, or none. */
export class Several {
  readonly replies: readonly Reply[];

  constructor(replies: readonly Reply[]) {
    this.replies = replies;
  }
}
