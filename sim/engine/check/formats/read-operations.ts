import { withoutBystanders } from "./bystanders.ts";
import { HistoryProblem } from "./history-problem.ts";
import { createOverlapCheck, type HistoryItem } from "./jsonl-history.ts";
import { keyedOperation, type KeysIn, keysOf } from "./keyed-values.ts";
import { placeByTime } from "./place-by-time.ts";
import type { RecordedHistory, RecordedOperation } from "./recorded-history.ts";
import type { ReadOptions } from "./remarks.ts";
import type { Model } from "../models/model.ts";

interface StreamedFormat {
  readonly name: string;
  readonly isTimed?: boolean;
  stream(text: AsyncIterable<string>, options: ReadOptions): AsyncGenerator<HistoryItem>;
}

export interface ReadOperations {
  readonly history: RecordedHistory;
  readonly keysIn: KeysIn;
}

/**
 * Reads a whole history, and returns its operations in call order with their keys extracted.
 *
 * @param keys where the keys are; detected from the values by default
 * @throws HistoryProblem
 */
export async function readOperations(
  format: StreamedFormat,
  text: AsyncIterable<string>,
  {
    keys,
    model,
    ...options
  }: ReadOptions & { readonly model?: Model | undefined; readonly keys?: KeysIn | undefined } = {},
): Promise<ReadOperations> {
  const read: RecordedOperation[] = [];
  let clockSkewMs: number | undefined;
  const isByTime = format.isTimed === true || options.order === "times";
  const stream = format.stream(text, { ...options, isSorting: options.order === "times" });
  for await (const item of stream) {
    if ("clockSkewMs" in item) ({ clockSkewMs } = item);
    else read.push(item);
  }
  if (options.order === "times") requireTimes(read);
  const all = isByTime ? placeByTime(read) : read.sort((a, b) => a.callAt - b.callAt);
  const placed = withoutBystanders(all, model, options.remarks);
  if (format.name === "jsonl") placed.forEach(createOverlapCheck());
  const keysIn = keys ?? keysOf(placed);
  return {
    history: {
      operations: keysIn === "pairs" ? placed.map(keyedOperation) : placed,
      ...(clockSkewMs !== undefined && { clockSkewMs }),
    },
    keysIn,
  };
}

/** @throws HistoryProblem when an operation has no time */
export function requireTimes(operations: readonly RecordedOperation[]): void {
  const timeless = operations.find(({ callUs }) => callUs === undefined);
  if (timeless === undefined) return;
  throw new HistoryProblem(timeless.line, "the event has no :time, which --order times needs");
}
