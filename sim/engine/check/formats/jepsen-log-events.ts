import { createClockTexts } from "./clock-texts.ts";
import { type EventParser, eventOf, isEventType } from "./history-event.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";
import { createFirstReader, parseEdn } from "./parse-edn.ts";
import type { Piece } from "./split-lines.ts";

/**
 * An operation as Jepsen prints it: `3<tab>:ok<tab>:cas<tab>[1 2]`, then perhaps an error. In a log it follows the name
 * of its logger; in history.txt it stands alone.
 */
const LOGGER = /jepsen\.(?:util|print)/;
const LOGGED = /^(?: -|:)?\s+("(?:[^"\\]|\\.)*"|\S+)\s+:(\w+)\s+:(\S+)\s*(.*)$/;
const ALONE = /^\s*("(?:[^"\\]|\\.)*"|[^\s"]+|[^\t"]+(?=\t))\s+:(invoke|ok|fail|info)\s+:(\S+)\s*(.*)$/;

/** How an entry of a log begins: perhaps with a time, then with its level. */
const ENTRY = /^(?:\d{4}-\d\d-\d\d[ T]\S+\s+)?(?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\b/;
/** The time of an entry. */
const TIME = /^(?:[A-Z]+\s+\[)?(\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d(?:[.,]\d+)?)/;

/** Reads logs of Jepsen, old and new, from a file or a terminal, and its history.txt. */
export function jepsenLogEvents(): EventParser {
  const toNs = createClockTexts("the time");
  const readFirst = createFirstReader();
  /** Whether lines may follow that go on with the last one. */
  let mayGoOn = true;

  function operation(printed: readonly string[], { text, line, isUnended }: Piece): ReturnType<EventParser> {
    const [, process = "", type = "", f = "", rest = ""] = printed;
    if (!isEventType(type)) {
      throw new HistoryProblem(line, `expected :invoke, :ok, :fail or :info, got ${excerpt(`:${type}`)}`);
    }
    if (rest === "" && isUnended) throw cutOff(text, line);
    const names: Readonly<Record<string, string>> = { type, f };
    const first = readFirst(rest, line);
    // Some tests print a hint in place of an error.
    const hasError = rest !== "" && !/^(?::hint\s+\d+)?$/.test(first.rest());
    mayGoOn = hasError;
    return eventOf(
      {
        names: [],
        value(name) {
          if (name === "value") return rest === "" ? null : first.value();
          // A name is printed as it is, or in quotes.
          if (name === "process") return process.startsWith('"') ? parseEdn(process, line) : process;
          return names[name] ?? null;
        },
        has: (name) => name === "error" && hasError,
        timeNs: () => toNs(TIME.exec(text)?.[1] ?? "", line),
      },
      line,
    );
  }

  return (piece) => {
    const { text, line, isUnended } = piece;
    const logger = LOGGER.exec(text);
    const logged = logger === null ? null : LOGGED.exec(text.slice(logger.index + logger[0].length));
    const printed = logged ?? ALONE.exec(text);
    if (printed !== null) return operation(printed, piece);
    if (ENTRY.test(text)) mayGoOn = true;
    if (isUnended && (!mayGoOn || logger !== null)) throw cutOff(text, line);
    if (mayGoOn) return null;
    throw new HistoryProblem(
      line,
      `expected a line of Jepsen's log, as in INFO  jepsen.util - 0 :invoke :read nil, got ${excerpt(text)}`,
    );
  };
}

function cutOff(text: string, line: number): HistoryProblem {
  return new HistoryProblem(line, `cut off: ${excerpt(text)}`);
}
