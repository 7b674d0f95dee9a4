import { ednEvents, jsonEvents } from "./event-parsers.ts";
import { etcdOperations } from "./etcd-operations.ts";
import { jepsenLogEvents } from "./jepsen-log-events.ts";
import { type HistoryItem, jsonlItems } from "./jsonl-history.ts";
import { pairedEvents } from "./paired-events.ts";
import { peekText } from "./peek-text.ts";
import { porcupineOperations } from "./porcupine-operations.ts";
import { readOperations } from "./read-operations.ts";
import type { RecordedHistory } from "./recorded-history.ts";
import type { ReadOptions } from "./remarks.ts";
import { splitForms } from "./split-forms.ts";
import { type Piece, splitLines } from "./split-lines.ts";
import { HISTORY_BYTES_MAX } from "./text-chunks.ts";
import type { Dialect } from "./dialect.ts";

export interface HistoryFormat {
  readonly name: string;
  /** One line for the help. */
  readonly summary: string;
  readonly dialect: Dialect;
  /** The model of such histories, where there is only one. */
  readonly model?: string;
  /** Whether operations are ordered by their times, whatever the order of their lines. */
  readonly isTimed?: boolean;
  /** @throws HistoryProblem */
  read(text: AsyncIterable<string>): Promise<RecordedHistory>;
  /**
   * The same, one by one, without anything that takes knowing them all: operations that have times have no places yet,
   * and keys that are part of their values are still there.
   *
   * @throws HistoryProblem
   */
  stream(text: AsyncIterable<string>, options?: ReadOptions): AsyncGenerator<HistoryItem>;
}

function formatOf(parts: Omit<HistoryFormat, "read">): HistoryFormat {
  const format: HistoryFormat = {
    ...parts,
    read: async (text) => (await readOperations(format, text)).history,
  };
  return format;
}

/** JSON objects, one a line or in a list. */
async function* splitObjects(chunks: AsyncIterable<string>): AsyncGenerator<Piece> {
  const { beginning, text } = await peekText(chunks, 1);
  yield* /^\uFEFF?\s*\[/.test(beginning) ? splitForms(text, JSON_EXAMPLE) : splitLines(text);
}

const JSON_EXAMPLE = '{"process":0,"type":"invoke", ...}';
/** All that a watcher of etcd saw is one object. */
const WATCHED_LENGTH_MAX = HISTORY_BYTES_MAX;
const PORCUPINE_EXAMPLE = '{"ClientId":0,"Input":{...}, ...}';
const EDN_EXAMPLE = "{:process 0, :type :invoke, ...}";

export const historyFormats: readonly HistoryFormat[] = [
  formatOf({
    name: "jsonl",
    summary: "JSON Lines, one operation a line, as this tool writes it.",
    dialect: { nilRead: "absent", failedCas: "ignored", initial: {} },
    isTimed: true,
    stream: (text) => jsonlItems(splitObjects(text)),
  }),
  formatOf({
    name: "jepsen",
    summary: "Jepsen's log or history.txt; a read of nil found nothing, a failed cas found another value.",
    dialect: { nilRead: "absent", failedCas: "mismatch-without-error", initial: {} },
    stream: (text, options) => pairedEvents(splitLines(text), jepsenLogEvents(), options),
  }),
  formatOf({
    name: "edn",
    summary: "EDN of Knossos and Jepsen; reads of nil and failed cas operations are ignored.",
    dialect: { nilRead: "unknown", failedCas: "ignored", initial: {} },
    stream: (text, options) => pairedEvents(splitForms(text, EDN_EXAMPLE), ednEvents(), options),
  }),
  formatOf({
    name: "json",
    summary: "Jepsen's events as JSON, in a list or one event a line.",
    dialect: { nilRead: "unknown", failedCas: "ignored", initial: {} },
    stream: (text, options) => pairedEvents(splitForms(text, JSON_EXAMPLE), jsonEvents(), options),
  }),
  formatOf({
    name: "porcupine",
    summary: "EDN of Porcupine's key-value tests: get, put and append of texts.",
    model: "kv",
    dialect: { nilRead: "absent", failedCas: "ignored", initial: {} },
    stream: (text, options) => pairedEvents(splitForms(text, EDN_EXAMPLE), ednEvents(), options),
  }),
  formatOf({
    name: "porcupine-json",
    summary: "Porcupine's operations as JSON: ClientId, Input, Call, Output and Return.",
    dialect: { nilRead: "absent", failedCas: "ignored", initial: {} },
    isTimed: true,
    stream: (text) => porcupineOperations(splitForms(text, PORCUPINE_EXAMPLE)),
  }),
  formatOf({
    name: "etcd",
    summary: "What etcd's robustness tests report: the folder with operations.json of each client.",
    model: "etcd",
    dialect: { nilRead: "absent", failedCas: "ignored", initial: {} },
    isTimed: true,
    stream: (text) => etcdOperations(splitForms(text, PORCUPINE_EXAMPLE, WATCHED_LENGTH_MAX)),
  }),
];

export function formatByName(name: string): HistoryFormat | undefined {
  return historyFormats.find((format) => format.name === name);
}

/**
 * The format that a text seems to be in, from its beginning; null when it is none of them.
 *
 * @param beginning some lines, or all there is
 */
export function guessFormat(beginning: string): HistoryFormat | null {
  return formatByName(guessName(beginning.replace(/^\uFEFF/, "").trimStart())) ?? null;
}

/** What follows a name in JSON; in EDN it may be a keyword. */
const JSON_BEGINNING = /^(?:\[\s*)?\{\s*"[^"]*"\s*:\s*(?:["\d[{-]|(?:true|false|null|NaN|Infinity|None)\b)/;

function guessName(text: string): string {
  if (JSON_BEGINNING.test(text)) return guessJson(text);
  if (/^(?:\{\s*[:"]|[[(;#])/.test(text))
    return /:f\s+:(?:get|put|append)\b/.test(text) ? "porcupine" : "edn";
  // A log may begin with anything; a line of it, or of history.txt, is like no other.
  return /^(?:.*\bjepsen\.(?:util|print)(?: -|:)?\s.*|\s*(?:"[^"\n]*"|\S+|[^\t\n"]+\t)\s*:(?:invoke|info)\s+:\S.*)$/m.test(
    text,
  )
    ? "jepsen"
    : "";
}

/** What only requests of etcd have. */
const ETCD_REQUEST = /"(?:LeaseGrant|OperationsOnSuccess)"\s*:/;

/** By the names of fields, which are the same in each object. */
function guessJson(text: string): string {
  if (/"callUs"\s*:|"cache-sim\/history"/.test(text)) return "jsonl";
  if (/":?type"\s*:\s*":?(?:invoke|ok|fail|info)"/i.test(text)) return "json";
  if (ETCD_REQUEST.test(text)) return "etcd";
  if (/"call"\s*:/i.test(text) && /"client_?id"\s*:|"input"\s*:\s*\{/i.test(text)) return "porcupine-json";
  if (/"type"\s*:/.test(text) && !/"result"\s*:/.test(text)) return "json";
  return /"(?:process|f|result)"\s*:/.test(text) ? "jsonl" : "";
}
