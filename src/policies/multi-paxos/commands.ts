/** What a node asks of a leader for its clients, what the leader answers, and both as rows of a message. */
import type { Json } from "../../base/messages.ts";
import type { CacheRecord } from "../../base/record.ts";
import { formatVersion } from "../../base/version.ts";
import { isCount } from "../../replication/policy-bodies.ts";

/**
 * - `reserve` reads, and makes other nodes' writes wait until this node writes or sends `release`.
 * - `expire` deletes a value whose time is over, without counting as a new write.
 */
const KINDS = ["read", "reserve", "release", "write", "touch", "expire"] as const;
const OUTCOMES = ["holds", "written", "full", "unknown"] as const;

export interface Command extends Pick<CacheRecord, "key" | "value" | "expireAtMs" | "operation"> {
  readonly kind: (typeof KINDS)[number];
  /** The node that has the client. */
  readonly node: string;
  readonly incarnation: number;
  /** See `sessions.ts`. */
  readonly sequence: number;
  /** The write happens only if the key is still in this state, as `baseOf` names it, and is a `reserve` otherwise. Null: in any state. */
  readonly base: string | null;
  readonly keepsEnd: boolean;
  /** The term in which the write was sent first, if that was an earlier one. Earlier releases neither send nor read it. */
  readonly firstTerm?: number | undefined;
}

export interface Result {
  readonly outcome: (typeof OUTCOMES)[number];
  /** With `holds`, the committed record. */
  readonly record: CacheRecord | null;
  /** With `written`, the position of the write. Otherwise a position that no earlier write of the key is beyond. */
  readonly counter: number;
  /** Of a read without a record: the highest counter that the leader has forgotten, if any. Earlier releases neither send nor read it. */
  readonly forgotten?: number | undefined;
  /** In the answer to an ordered batch: the results of the commands after the first, as far as they were executed. */
  readonly rest?: readonly Result[];
}

/** A part of a batch. Its record travels apart. */
export interface Row {
  readonly fields: readonly Json[];
  readonly record: CacheRecord | null;
}

/** A batch ends with the record that reaches this. As UTF-8, the others fit into the spare room of a frame. */
export const BATCH_CHARACTERS = 65_536;

export function charactersOf(record: Pick<CacheRecord, "key" | "value" | "changes"> | null): number {
  return record === null
    ? 128
    : 128 * (record.changes?.length ?? 1) + record.key.length + (record.value?.length ?? 0);
}

export function isWrite({ kind }: Command): boolean {
  return kind === "write" || kind === "touch" || kind === "expire";
}

/** Eviction takes the value and leaves the version. */
export function baseOf(record: CacheRecord | null): string {
  return record === null ? "" : (record.value === null ? "-" : "") + formatVersion(record.version);
}

export function writeCommand(id: number, command: Command): Row {
  const { kind, key, value, expireAtMs, operation, incarnation, sequence, base, keepsEnd } = command;
  const fields = [id, KINDS.indexOf(kind), base, keepsEnd];
  if (command.firstTerm !== undefined) fields.push(command.firstTerm);
  return {
    fields,
    record: { key, value, expireAtMs, operation, version: { counter: sequence, node: "", incarnation } },
  };
}

/** Calls `take` with each command that is well formed. */
export function readCommands(
  node: string,
  rows: Json | undefined,
  records: readonly CacheRecord[],
  take: (id: number, command: Command) => void,
): void {
  for (const [place, { key, value, expireAtMs, operation, version }] of records.entries()) {
    const [id, code, base, keepsEnd, firstTerm] = listOf(listOf(rows)[place]);
    const kind = isCount(code) ? KINDS[code] : undefined;
    if (!isCount(id) || kind === undefined || (base !== null && typeof base !== "string")) continue;
    const { counter: sequence, incarnation } = version;
    take(id, {
      kind,
      key,
      value,
      expireAtMs,
      operation,
      node,
      incarnation,
      sequence,
      base,
      keepsEnd: keepsEnd === true,
      firstTerm: isCount(firstTerm) ? firstTerm : undefined,
    });
  }
}

export function writeResult(id: number, { outcome, record, counter, forgotten = 0 }: Result): Row {
  const fields = [id, OUTCOMES.indexOf(outcome), record === null ? counter : null];
  if (forgotten > 0) fields.push(forgotten);
  return { fields, record };
}

export function readResults(
  rows: Json | undefined,
  records: readonly CacheRecord[],
  take: (id: number, result: Result) => void,
): void {
  let next = 0;
  for (const row of listOf(rows)) {
    const [id, code, reported, forgotten] = listOf(row);
    const record = reported === null ? (records[next++] ?? null) : null;
    const counter = record?.version.counter ?? reported;
    const outcome = isCount(code) ? OUTCOMES[code] : undefined;
    if (!isCount(id) || outcome === undefined || !isCount(counter)) continue;
    take(id, isCount(forgotten) ? { outcome, record, counter, forgotten } : { outcome, record, counter });
  }
}

/** The rows of an ordered batch are one result, that of its first command. */
export function readBatchResults(...[rows, records, take]: Parameters<typeof readResults>): void {
  const results: Result[] = [];
  let id = 0;
  readResults(rows, records, (first, result) => {
    id = first;
    results.push(result);
  });
  if (results[0] !== undefined) take(id, { ...results[0], rest: results.slice(1) });
}

/** Cuts rows into batches that fit into a frame. @param charactersMax Infinity for rows that are known to fit */
export function inBatches(
  all: readonly Row[],
  send: (rows: Json[], records: CacheRecord[]) => void,
  charactersMax = BATCH_CHARACTERS,
): void {
  for (let next = 0; next < all.length;) {
    const rows: Json[] = [];
    const records: CacheRecord[] = [];
    for (let characters = 0; next < all.length && characters < charactersMax; next++) {
      const { fields, record } = all[next] as Row;
      rows.push(fields);
      if (record !== null) records.push(record);
      characters += charactersOf(record);
    }
    send(rows, records);
  }
}

export function listOf(value: Json | undefined): readonly Json[] {
  return Array.isArray(value) ? (value as readonly Json[]) : [];
}
