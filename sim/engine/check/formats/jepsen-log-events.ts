import { createClockTexts } from "./clock-texts.ts";
import { type EventParser, eventOf, isEventType } from "./history-event.ts";
import { excerpt, HistoryProblem } from "./history-problem.ts";
import { createFirstReader, parseEdn } from "./parse-edn.ts";
import type { Piece } from "./split-lines.ts";

/**
 * Jepsen prints an operation as `3<tab>:ok<tab>:cas<tab>[1 2]`, optionally followed by an error. In a log it
 * follows the logger's name, and in history.txt it is the whole line.
 */
const LOGGER = /jepsen\.(?:util|print)/;
const LOGGED = /^(?: -|:)?\s+("(?:[^"\\]|\\.)*"|\S+)\s+:(\w+)\s+:(\S+)\s*(.*)$/;
const ALONE = /^\s*("(?:[^"\\]|\\.)*"|[^\s"]+|[^\t"]+(?=\t))\s+:(invoke|ok|fail|info)\s+:(\S+)\s*(.*)$/;

/** The start of a log entry: an optional timestamp, then the log level. */
const ENTRY = /^(?:\d{4}-\d\d-\d\d[ T]\S+\s+)?(?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\b/;
/** Captures the timestamp of a log entry. */
const TIME = /^(?:[A-Z]+\s+\[)?(\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d(?:[.,]\d+)?)/;

/** Parses Jepsen's history.txt and its logs, in the old and new formats, from a file or a terminal. */
export function jepsenLogEvents(): EventParser {
  const toNs = createClockTexts("the time");
  const readFirst = createFirstReader();
  /** Whether the next line may be a continuation of the previous log entry. */
  let mayGoOn = true;

  function operation(printed: readonly string[], { text, line, isUnended }: Piece): ReturnType<EventParser> {
    const [, process = "", type = "", f = "", rest = ""] = printed;
    if (!isEventType(type)) {
      throw new HistoryProblem(line, `expected :invoke, :ok, :fail or :info, got ${excerpt(`:${type}`)}`);
    }
    if (rest === "" && isUnended) throw cutOff(text, line);
    const names: Readonly<Record<string, string>> = { type, f };
    const first = readFirst(rest, line);
    // Text after the value is an error, unless it is `:hint N`, which some Jepsen tests print in that
    // position.
    const hasError = rest !== "" && !/^(?::hint\s+\d+)?$/.test(first.rest());
    mayGoOn = hasError;
    return eventOf(
      {
        names: [],
        value(name) {
          if (name === "value") return rest === "" ? null : first.value();
          // The process name may be printed with or without quotes.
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
