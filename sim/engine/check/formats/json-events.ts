import { createEventClock } from "./clock-texts.ts";
import { parseExactJson } from "./exact-json.ts";
import { type EventParser, eventOf } from "./history-event.ts";

/** Reads the same events as JSON, as elle-cli has them: `{"process":0,"type":"invoke","f":"write","value":3}`. */
export function jsonEvents(): EventParser {
  const toNs = createEventClock("time");
  return ({ text, line }) => {
    const fields = parseExactJson(text, line, withoutColon);
    return eventOf({ ...fields, timeNs: () => toNs((name) => fields.digits(name), line) }, line);
  };
}

/** Names of Clojure's as other programs write them. */
function withoutColon(name: string): string {
  return name.startsWith(":") ? name.slice(1) : name;
}
