/** Parsers for Jepsen and Knossos events, in EDN and in JSON. */
import { createEventClock } from "./clock-texts.ts";
import type { EventFields } from "./event-fields.ts";
import { eventOf, type EventParser } from "./history-event.ts";
import { createFieldReader } from "./parse-edn.ts";
import { parseExactJson } from "./exact-json.ts";

/**
 * Reads events as Jepsen, Knossos and Porcupine write them:
 * `{:process 0, :type :invoke, :f :write, :value 3}`.
 */
export function ednEvents(): EventParser {
  const toNs = createEventClock(":time");
  const readFields = createFieldReader();
  let line = 0;
  let fields = readFields("{}", 1);
  const textOf = (name: string): string => fields.text(name);
  const event: EventFields = {
    get names() {
      return fields.names;
    },
    value: (name) => fields.value(name),
    has: (name) => !["", "nil"].includes(fields.text(name)),
    timeNs: () => toNs(textOf, line),
  };
  return (piece) => {
    ({ line } = piece);
    fields = readFields(piece.text, line);
    return eventOf(event, line);
  };
}

/**
 * Reads Jepsen events in JSON, as elle-cli accepts them:
 * `{"process":0,"type":"invoke","f":"write","value":3}`.
 */
export function jsonEvents(): EventParser {
  const toNs = createEventClock("time");
  return ({ text, line }) => {
    const fields = parseExactJson(text, line, nameWithoutColon);
    return eventOf({ ...fields, timeNs: () => toNs((name) => fields.digits(name), line) }, line);
  };
}

/** Strips the leading colon that some programs keep when they write a Clojure keyword as JSON. */
function nameWithoutColon(name: string): string {
  return name.startsWith(":") ? name.slice(1) : name;
}
