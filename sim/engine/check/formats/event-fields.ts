import { OTHER_TIME_NAMES } from "./clock-texts.ts";
import type { Data } from "./recorded-history.ts";

/** The fields of an event, by the names that Jepsen gives them. */
export interface EventFields {
  readonly names: readonly string[];
  /** Null for what is not there. */
  value(name: string): Data;
  has(name: string): boolean;
  /** In nanoseconds; undefined when it is not there. */
  timeNs(): number | undefined;
}

/** What else programs call the key of an event: often what it is a key of. */
const OTHER_KEY_NAMES: ReadonlySet<string> = new Set(
  "k object obj item resource register counter set queue topic lock account".split(" "),
);

/** What else programs call the value of an event. */
const OTHER_VALUE_NAMES: ReadonlySet<string> = new Set(
  "v val values arg args argument arguments input output result ret return returned response data payload".split(
    " ",
  ),
);

/** What is read, and what identifies neither an object nor a time. */
const PLAIN_NAMES: ReadonlySet<string> = new Set([
  ...OTHER_KEY_NAMES,
  ...OTHER_TIME_NAMES,
  ..."process type f value key time ttl-ms found index error exception node link debug final?".split(" "),
]);

/** Null for an event without a key. */
export function keyOf(fields: EventFields): Data {
  const name = fields.names.includes("key")
    ? "key"
    : fields.names.find((other) => OTHER_KEY_NAMES.has(other));
  return name === undefined ? null : fields.value(name);
}

/** What an event without a value seems to have instead; undefined when there is nothing. */
export function otherValueName({ names }: EventFields): string | undefined {
  return names.includes("value") ? undefined : names.find((name) => OTHER_VALUE_NAMES.has(name));
}

/** The names of fields that are passed over and might matter. */
export function strangeNames({ names }: EventFields): readonly string[] {
  return names.every((name) => PLAIN_NAMES.has(name)) ? NONE : names.filter((name) => !PLAIN_NAMES.has(name));
}

const NONE: readonly string[] = [];
