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
  /** A one-line description for `--help`. */
  readonly summary: string;
  readonly dialect: Dialect;
  /** The name of the model, if the format is used with only one. */
  readonly model?: string;
  /** Whether operations are ordered by their timestamps instead of by their lines. */
  readonly isTimed?: boolean;
  /** @throws HistoryProblem */
  read(text: AsyncIterable<string>): Promise<RecordedHistory>;
  /**
   * Yields the operations one by one. Steps that need the whole history are left out: timestamped operations
   * have no `callAt` and `returnAt` yet, and keys are not extracted from [key, value] pairs.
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

/** Splits text into JSON objects, which are either one per line or in an array. */
async function* splitObjects(chunks: AsyncIterable<string>): AsyncGenerator<Piece> {
  const { beginning, text } = await peekText(chunks, 1);
  yield* /^\uFEFF?\s*\[/.test(beginning) ? splitForms(text, JSON_EXAMPLE) : splitLines(text);
}

const JSON_EXAMPLE = '{"process":0,"type":"invoke", ...}';
/** etcd writes all events of a watcher as a single object, so one object may be as large as a history. */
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
 * Guesses the format of a history from its beginning. Returns null if no format fits.
 *
 * @param beginning the first lines, or the whole text if it is short
 */
export function guessFormat(beginning: string): HistoryFormat | null {
  return formatByName(guessName(beginning.replace(/^\uFEFF/, "").trimStart())) ?? null;
}

/**
 * Matches a quoted name, a colon and a JSON value. The value is needed because in EDN the colon could start a
 * keyword.
 */
const JSON_BEGINNING = /^(?:\[\s*)?\{\s*"[^"]*"\s*:\s*(?:["\d[{-]|(?:true|false|null|NaN|Infinity|None)\b)/;

function guessName(text: string): string {
  if (JSON_BEGINNING.test(text)) return guessJson(text);
  if (/^(?:\{\s*[:"]|[[(;#])/.test(text))
    return /:f\s+:(?:get|put|append)\b/.test(text) ? "porcupine" : "edn";
  // A Jepsen log may begin with anything, so look for an operation line anywhere in the text.
  return /^(?:.*\bjepsen\.(?:util|print)(?: -|:)?\s.*|\s*(?:"[^"\n]*"|\S+|[^\t\n"]+\t)\s*:(?:invoke|info)\s+:\S.*)$/m.test(
    text,
  )
    ? "jepsen"
    : "";
}

/** Field names that only etcd requests have. */
const ETCD_REQUEST = /"(?:LeaseGrant|OperationsOnSuccess)"\s*:/;

/** Guesses a JSON format from its field names. */
function guessJson(text: string): string {
  if (/"callUs"\s*:|"cache-sim\/history"/.test(text)) return "jsonl";
  if (/":?type"\s*:\s*":?(?:invoke|ok|fail|info)"/i.test(text)) return "json";
  if (ETCD_REQUEST.test(text)) return "etcd";
  if (/"call"\s*:/i.test(text) && /"client_?id"\s*:|"input"\s*:\s*\{/i.test(text)) return "porcupine-json";
  if (/"type"\s*:/.test(text) && !/"result"\s*:/.test(text)) return "json";
  return /"(?:process|f|result)"\s*:/.test(text) ? "jsonl" : "";
}
