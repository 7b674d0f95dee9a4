import { OTHER_TIME_NAMES } from "./clock-texts.ts";
import type { Data } from "./recorded-history.ts";

/** The fields of an event, under their Jepsen names. */
export interface EventFields {
  readonly names: readonly string[];
  value(name: string): Data;
  has(name: string): boolean;
  /** The event's timestamp in nanoseconds, or undefined if it has none. */
  timeNs(): number | undefined;
}

/** Other field names that programs use for the key of an event. */
const OTHER_KEY_NAMES: ReadonlySet<string> = new Set(
  "k object obj item resource register counter set queue topic lock account".split(" "),
);

/** Other field names that programs use for the value of an event. */
const OTHER_VALUE_NAMES: ReadonlySet<string> = new Set(
  "v val values arg args argument arguments input output result ret return returned response data payload".split(
    " ",
  ),
);

/** Field names that need no warning: we either read them, or they identify neither an object nor a time. */
const PLAIN_NAMES: ReadonlySet<string> = new Set([
  ...OTHER_KEY_NAMES,
  ...OTHER_TIME_NAMES,
  ..."process type f value key time ttl-ms found index error exception node link debug final?".split(" "),
]);

export function keyOf(fields: EventFields): Data {
  const name = fields.names.includes("key")
    ? "key"
    : fields.names.find((other) => OTHER_KEY_NAMES.has(other));
  return name === undefined ? null : fields.value(name);
}

/** If an event has no `value` field, returns the name of a field that looks like a substitute. */
export function otherValueName({ names }: EventFields): string | undefined {
  return names.includes("value") ? undefined : names.find((name) => OTHER_VALUE_NAMES.has(name));
}

export function ignoredFields({ names }: EventFields): readonly string[] {
  return names.every((name) => PLAIN_NAMES.has(name)) ? NONE : names.filter((name) => !PLAIN_NAMES.has(name));
}

const NONE: readonly string[] = [];
