import { createEventClock } from "./clock-texts.ts";
import type { EventFields } from "./event-fields.ts";
import { type EventParser, eventOf } from "./history-event.ts";
import { createFieldReader } from "./parse-edn.ts";

/** Reads events as Jepsen, Knossos and Porcupine write them: `{:process 0, :type :invoke, :f :write, :value 3}`. */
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
