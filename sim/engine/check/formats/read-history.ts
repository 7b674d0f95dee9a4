import type { Loaded } from "../../plan/load/load-problem.ts";
import type { Model } from "../models/model.ts";
import { counted } from "../wording.ts";
import { guessFormat, type HistoryFormat, historyFormats } from "./history-format.ts";
import { HistoryProblem, toProblems } from "./history-problem.ts";
import type { KeysIn } from "./keyed-values.ts";
import { type PeekedText, peekText } from "./peek-text.ts";
import { readOperations } from "./read-operations.ts";
import type { RecordedHistory } from "./recorded-history.ts";
import { createRemarks, type Order, type Remarks } from "./remarks.ts";

export interface ReadHistory {
  readonly history: RecordedHistory;
  readonly format: HistoryFormat;
  readonly isGuessed: boolean;
  readonly keysIn: KeysIn;
  readonly remarks: Remarks;
}

/** What the user says of a history; whatever is left out is found out. */
export interface ReadHistoryOptions {
  readonly model?: Model | undefined;
  readonly format?: HistoryFormat | undefined;
  readonly order?: Order | undefined;
  readonly keys?: Extract<KeysIn, "pairs" | "none"> | undefined;
}

/** A guess needs to see at least the first operation. */
const BEGINNING_LENGTH = 65_536;

/** The same for one that is open. */
export async function readOpened(
  { chosen, likely, text }: OpenedHistory,
  file: string,
  { format, order, keys, model }: ReadHistoryOptions,
): Promise<Loaded<ReadHistory>> {
  const remarks = createRemarks();
  try {
    const { history, keysIn } = await readOperations(chosen, text, { order, keys, model, remarks });
    if (history.operations.length === 0) throw noOperation(remarks);
    return { ok: true, value: { history, format: chosen, isGuessed: format === undefined, keysIn, remarks } };
  } catch (error) {
    return toProblems(file, withLikelyFormat(error, format, likely));
  }
}

/** The user may have named the wrong format. */
function withLikelyFormat(
  error: unknown,
  format: HistoryFormat | undefined,
  likely: HistoryFormat | null,
): unknown {
  if (!(error instanceof HistoryProblem) || format === undefined) return error;
  if (likely === null || likely === format) return error;
  const { line, column, message } = error;
  return new HistoryProblem(line, `${message}; it looks like --format ${likely.name}`, column);
}

export function noOperation({ asideCount }: Remarks): HistoryProblem {
  const others = asideCount === 0 ? "" : `, only ${counted(asideCount, "event")} of the nemesis`;
  return new HistoryProblem(1, `the history has no operations${others}`);
}

export interface OpenedHistory {
  readonly chosen: HistoryFormat;
  /** What it seems to be in, whatever the user says. */
  readonly likely: HistoryFormat | null;
  /** What it begins with; all of it is in `text`. */
  readonly beginning: string;
  readonly text: PeekedText["text"];
}

/**
 * The format of a text, and the text, of which nothing is lost.
 *
 * @param format undefined to guess it from the beginning
 * @throws HistoryProblem when it is none that is known
 */
export async function openHistory(
  chunks: AsyncIterable<string>,
  format: HistoryFormat | undefined,
): Promise<OpenedHistory> {
  const { beginning, text } = await peekText(chunks, BEGINNING_LENGTH);
  const likely = guessFormat(beginning);
  const chosen = format ?? likely;
  if (chosen === null) throw new HistoryProblem(1, whyUnknown(beginning.trimStart()));
  return { chosen, likely, beginning, text };
}

function whyUnknown(beginning: string): string {
  if (beginning === "") return "the file is empty: expected a history";
  if (beginning.startsWith("```")) {
    return "a Markdown fence (```), as text copied from a chat or a README has: take out that line and the last one";
  }
  const names = historyFormats.map(({ name }) => name).join(", ");
  const advice = `--format says which it is (${names}), and cache-sim check --help shows what each looks like`;
  if (!/^[{[]/.test(beginning)) return `not a history in any known format: ${advice}`;
  return (
    "JSON, but not in a known history format: expected events with process, type, f and value, as Jepsen has them; " +
    "operations with process, f, input, output, result, callUs and returnUs; or those of Porcupine with ClientId, " +
    "Input, Call, Output and Return"
  );
}
