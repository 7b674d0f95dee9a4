import type { CheckBytesOptions } from "./check-bytes.ts";
import { streamWithoutBystanders } from "./formats/bystanders.ts";
import type { HistoryFormat } from "./formats/history-format.ts";
import { HistoryProblem } from "./formats/history-problem.ts";
import { createOverlapCheck } from "./formats/jsonl-history.ts";
import { createKeyNotes, keyedOperation, keyInValues } from "./formats/keyed-values.ts";
import { requireTimes } from "./formats/read-operations.ts";
import { noOperation } from "./formats/read-history.ts";
import type { RecordedOperation } from "./formats/recorded-history.ts";
import type { Remarks } from "./formats/remarks.ts";
import { splitLines } from "./formats/split-lines.ts";
import { textChunks } from "./formats/text-chunks.ts";
import { createModelGuess, type ModelGuess } from "./models/model-guess.ts";
import type { Reading } from "./readings.ts";

/** Temporary storage for the parts of a history that is too large for memory. */
export interface Spill {
  readonly partCount: number;
  /** The largest part that fits in memory, in bytes. */
  readonly partBytesMax: number;
  write(part: number, line: string): void;
  read(part: number): AsyncIterable<Uint8Array>;
}

interface SplitSummary extends Pick<Reading, "clientCount" | "keys"> {
  readonly clockSkewMs: number | undefined;
  readonly hasTimes: boolean;
  readonly guess: ModelGuess;
}

/**
 * Splits the operations of a history into parts by the hash of their key.
 *
 * @throws HistoryProblem
 */
export async function splitByKey(
  format: HistoryFormat,
  text: AsyncIterable<string>,
  spill: Spill,
  { order, keys: givenKeys, model }: CheckBytesOptions,
  remarks: Remarks,
): Promise<SplitSummary> {
  const sizes = Array.from({ length: spill.partCount }, () => 0);
  /**
   * Make two guesses at the data type: one from the operations as written, and one in case their values turn
   * out to be [key, value] pairs.
   */
  const guesses = { plain: createModelGuess(), keyed: createModelGuess() };
  const keyNotes = createKeyNotes();
  const checkOverlap = createOverlapCheck();
  const clients = new Set<string>();
  const mayHavePairs = givenKeys !== "none";
  let clockSkewMs: number | undefined;
  let firstLine = 0;
  let isLackingKeys = false;
  let hasKeys = false;
  let hasTimes = true;
  const items = format.stream(text, { order, remarks });
  for await (const item of streamWithoutBystanders(items, model, remarks)) {
    if ("clockSkewMs" in item) {
      ({ clockSkewMs } = item);
      continue;
    }
    const { key, line, process, callUs } = item;
    if (firstLine === 0) firstLine = line;
    if (format.name === "jsonl") checkOverlap(item);
    if (key === null) isLackingKeys = true;
    else hasKeys = true;
    if (callUs === undefined) hasTimes = false;
    if (order === "times") requireTimes([item]);
    clients.add(process);
    keyNotes.note(item);
    guesses.plain.note(item);
    const ownKey = mayHavePairs && key === null ? keyInValues(item) : null;
    if (ownKey !== null) guesses.keyed.note(keyedOperation(item));
    const part = partOf(ownKey ?? key, spill.partCount);
    const written = JSON.stringify(item);
    sizes[part] = (sizes[part] ?? 0) + written.length;
    if ((sizes[part] ?? 0) > spill.partBytesMax) throw new HistoryProblem(line, tooLarge(key, spill));
    spill.write(part, written);
  }
  if (firstLine === 0) throw noOperation(remarks);
  const keysIn = givenKeys ?? keyNotes.keysIn();
  if (keysIn === "either") {
    throw new HistoryProblem(
      firstLine,
      "every value has two elements, and a history this large must be split by key. If the first element is the key, pass " +
        "--keys pairs, otherwise --keys none",
    );
  }
  // The history was split on the assumption that its values are [key, value] pairs. If they were not, one
  // object's operations are now spread over several parts and cannot be checked.
  if (isLackingKeys && keysIn !== "pairs" && sizes.filter((size) => size > 0).length > 1) {
    throw new HistoryProblem(firstLine, tooLarge(null, spill));
  }
  return {
    clientCount: clients.size,
    keys: keysIn === "pairs" ? "pairs" : hasKeys ? "fields" : "none",
    clockSkewMs,
    hasTimes,
    guess: keysIn === "pairs" ? guesses.keyed : guesses.plain,
  };
}

function tooLarge(key: string | null, { partBytesMax }: Spill): string {
  const what =
    key === null
      ? "the history cannot be split by key, since its operations are on one object"
      : `too many operations are on ${JSON.stringify(key)}`;
  return `${what} or on a few keys: more than ${Math.floor(partBytesMax / 1_048_576)} MiB of operations cannot be checked at once`;
}

/** Chooses the part for a key by its FNV-1a hash. */
function partOf(key: string | null, partCount: number): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < (key ?? "").length; at++) {
    hash = Math.imul(hash ^ (key ?? "").charCodeAt(at), 0x01000193);
  }
  return (hash >>> 0) % partCount;
}

/** An operation as it is read back from a part. JSON writes `Infinity` as null. */
type Written = Omit<RecordedOperation, "returnAt" | "returnUs"> & {
  readonly returnAt: number | null;
  readonly returnUs?: number | null;
};

export async function readPart(spill: Spill, part: number, hasPairs: boolean): Promise<RecordedOperation[]> {
  const operations: RecordedOperation[] = [];
  const text = textChunks(spill.read(part), Number.POSITIVE_INFINITY);
  for await (const { text: line } of splitLines(text, Number.POSITIVE_INFINITY)) {
    const { returnAt, returnUs, ...rest } = JSON.parse(line) as Written;
    const operation: RecordedOperation = {
      ...rest,
      returnAt: returnAt ?? Number.POSITIVE_INFINITY,
      ...(returnUs !== undefined && { returnUs: returnUs ?? Number.POSITIVE_INFINITY }),
    };
    operations.push(hasPairs ? keyedOperation(operation) : operation);
  }
  return operations;
}
