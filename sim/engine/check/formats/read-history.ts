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

/** The user's options for reading a history. Omitted options are detected from the text. */
export interface ReadHistoryOptions {
  readonly model?: Model | undefined;
  readonly format?: HistoryFormat | undefined;
  readonly order?: Order | undefined;
  readonly keys?: Extract<KeysIn, "pairs" | "none"> | undefined;
}

/** The number of characters used to guess the format. They must include at least the first operation. */
const BEGINNING_LENGTH = 65_536;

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

/** Adds a hint to a parse error if the text looks like a different format than the user named. */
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

export function noOperation({ nemesisEventCount }: Remarks): HistoryProblem {
  const others =
    nemesisEventCount === 0 ? "" : `, only ${counted(nemesisEventCount, "event")} of the nemesis`;
  return new HistoryProblem(1, `the history has no operations${others}`);
}

export interface OpenedHistory {
  readonly chosen: HistoryFormat;
  /** The format guessed from the text, even if the user named another. */
  readonly likely: HistoryFormat | null;
  /** The start of the history, which `text` also includes. */
  readonly beginning: string;
  readonly text: PeekedText["text"];
}

/**
 * Determines the format of a history without consuming its text.
 *
 * @param format undefined to guess the format from the beginning
 * @throws HistoryProblem if no format is given and none fits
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
