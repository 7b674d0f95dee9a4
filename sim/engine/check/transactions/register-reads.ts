import type { DirectFindings } from "./anomalies.ts";
import { at, type Column, createColumn, push } from "./columns.ts";
import { type Evidence, isAborted } from "./evidence.ts";
import { shownKey, shownNumber, shownPart } from "./shown.ts";
import { APPEND, FOUND_NOTHING, FOUND_VALUE, WRITE } from "./transaction-log.ts";
import { NOBODY } from "./writers.ts";

/** The register reads that observed another transaction's write or the initial value. */
export interface RegisterReads {
  readonly parts: Column;
  /**
   * For each read, the log index of the write whose value it returned, or `INITIAL` if it returned the
   * initial value.
   */
  readonly versions: Column;
}

export const INITIAL = -1;

/** Resolves each register read to its write, and reports the anomalies that a single read reveals. */
export function readRegisters(evidence: Evidence, findings: DirectFindings): RegisterReads {
  const { log, writers, previous, isIntermediate, listOrders } = evidence;
  const { kinds, keys, values, owners, numbers } = log;
  const initial = numbers.numberOf(log.initial);
  const reads: RegisterReads = { parts: createColumn(), versions: createColumn() };
  const isList = Uint8Array.from(listOrders, (order) => Number(order !== undefined));
  for (let part = 0; part < kinds.length; part++) if (at(kinds, part) === APPEND) isList[at(keys, part)] = 1;

  for (let part = 0; part < kinds.length; part++) {
    const kind = at(kinds, part);
    if ((kind !== FOUND_VALUE && kind !== FOUND_NOTHING) || isList[at(keys, part)] === 1) continue;
    if (isNews(part)) findVersion(part, kind);
  }
  return reads;

  /**
   * Whether a read returned another transaction's value, rather than one that its own transaction had already
   * read or written. Reports an `internal` anomaly if it contradicts its own transaction.
   */
  function isNews(part: number): boolean {
    const before = previous[part] as number;
    if (before === -1) return true;
    if (valueAt(part) === valueAt(before)) return false;
    const isWritten = at(kinds, before) === WRITE;
    const key = at(keys, part);
    findings.add(
      "internal",
      key,
      [at(owners, part)],
      (t1) =>
        `${t1} ${isWritten ? "wrote" : "read"} ${shownPart(log, before)} and then read ${shownNumber(log, part)}`,
    );
    // A read that follows its own transaction's write cannot be used to infer dependencies.
    for (let earlier = before; earlier !== -1; earlier = previous[earlier] as number) {
      if (at(kinds, earlier) === WRITE) return false;
    }
    return true;
  }

  function valueAt(part: number): number {
    return at(kinds, part) === FOUND_NOTHING ? initial : at(values, part);
  }

  function findVersion(part: number, kind: number): void {
    const key = at(keys, part);
    if (kind === FOUND_NOTHING) {
      // If some transaction also wrote the initial value, the read could have seen either, so no dependency
      // is recorded.
      if (writers.find(key, initial) === NOBODY) add(part, INITIAL);
      return;
    }
    const version = writers.find(key, at(values, part));
    if (version === NOBODY)
      findings.addRead("garbage-read", part, [], (read) => `${read}, which nobody wrote`);
    if (version < 0) return;
    if (at(owners, version) === at(owners, part)) {
      findings.addRead("future-read", part, [], (read) => `${read} before it wrote that itself`);
    } else if (isAborted(evidence, version)) {
      findings.addRead("G1a", part, [version], (read, t2) => `${read} from ${t2}, which was aborted`);
    } else {
      add(part, version);
      if (isIntermediate[version] === 0) return;
      findings.addRead(
        "G1b",
        part,
        [version],
        (read, t2) =>
          `${read}, which ${t2} wrote and then replaced: that state of ${shownKey(log, key)} was never committed`,
      );
    }
  }

  function add(part: number, version: number): void {
    push(reads.parts, part);
    push(reads.versions, version);
  }
}
