import type { DirectFindings } from "./anomalies.ts";
import { at } from "./columns.ts";
import { type Evidence, isAborted } from "./evidence.ts";
import { type FoundList, foundList } from "./found.ts";
import {
  APPEND,
  FOUND_LIST,
  FOUND_NOTHING,
  FOUND_OTHER_LIST,
  type TransactionLog,
} from "./transaction-log.ts";
import { shownData, shownKey, shownNumber } from "./shown.ts";
import { NOBODY } from "./writers.ts";

/**
 * Reports the anomalies that a single list read reveals.
 *
 * @returns 1 for each read that contradicts its own transaction's writes, and so must not be used to infer
 * dependencies
 */
export function findListAnomalies(evidence: Evidence, findings: DirectFindings): Uint8Array {
  const checker = new ListReadChecker(evidence, findings);
  for (let part = 0; part < evidence.log.kinds.length; part++) checker.check(part);
  return checker.isUnusableRead;
}

class ListReadChecker {
  readonly isUnusableRead: Uint8Array;
  private readonly evidence: Evidence;
  private readonly log: TransactionLog;
  private readonly findings: DirectFindings;

  constructor(evidence: Evidence, findings: DirectFindings) {
    this.isUnusableRead = new Uint8Array(evidence.log.kinds.length);
    this.evidence = evidence;
    this.log = evidence.log;
    this.findings = findings;
  }

  check(part: number): void {
    const kind = at(this.log.kinds, part);
    const isFirstOnKey = this.evidence.previous[part] === -1;
    if (kind === APPEND && !isFirstOnKey) this.findFutureRead(part);
    if (kind !== FOUND_LIST && kind !== FOUND_OTHER_LIST && kind !== FOUND_NOTHING) return;
    if (!isFirstOnKey) this.checkOwnView(part);
    if (kind === FOUND_NOTHING) return;
    const found = foundList(this.log, part);
    if (kind === FOUND_OTHER_LIST) this.findInOtherList(part, found);
    else this.findInLongest(part, found.length);
    this.findIntermediateRead(part, found);
  }

  private findIntermediateRead(part: number, found: FoundList): void {
    const { log, writers, isIntermediate } = this.evidence;
    const reader = at(log.owners, part);
    const last = writers.find(at(log.keys, part), found.data[found.length - 1] as number);
    if (last >= 0 && isIntermediate[last] === 1 && at(log.owners, last) !== reader) {
      this.findings.addRead(
        "G1b",
        part,
        [last],
        (read, t2) =>
          `${read}, which ends with ${shownNumber(log, last)}: ${t2} appended more to it afterwards, ` +
          "so that this state was never committed",
      );
    }
  }

  private findInLongest(part: number, length: number): void {
    const order = this.evidence.listOrders[at(this.log.keys, part)];
    if (order === undefined) return;
    const { abortedAt, unwrittenAt, repeatedAt, writers: parts } = order;
    if (abortedAt < length) this.reportAborted(part, parts[abortedAt] as number, parts.subarray(0, length));
    if (unwrittenAt < length) this.reportUnwritten(part, unwrittenAt);
    if (repeatedAt < length) this.reportRepeated(part, repeatedAt);
  }

  private findInOtherList(part: number, found: FoundList): void {
    const { evidence, log, findings } = this;
    const key = at(this.log.keys, part);
    const parts = found.data.map((value) => this.evidence.writers.find(key, value));
    const aborted = parts.findIndex((each) => isAborted(evidence, each));
    if (aborted !== -1) this.reportAborted(part, parts[aborted] as number, parts);
    const unwritten = parts.indexOf(NOBODY);
    if (unwritten !== -1) this.reportUnwritten(part, unwritten);
    const repeated = parts.findIndex((each, place) => each >= 0 && parts.indexOf(each) < place);
    if (repeated !== -1) this.reportRepeated(part, repeated);
    const longest = log.lists[key];
    if (longest === undefined) return;
    findings.addRead("incompatible-order", part, [], (read) => {
      const other = Array.from(longest.data.subarray(0, longest.length), (value) =>
        log.numbers.valueOf(value),
      );
      return (
        `${read}, but others found ${JSON.stringify(other)}: neither is a prefix of the ` +
        "other, though a list only grows"
      );
    });
  }

  private reportAborted(part: number, aborted: number, parts: Int32Array): void {
    const { findings, log, evidence } = this;
    findings.addRead(
      "G1a",
      part,
      [aborted],
      (read, t2) => `${read}, in which ${shownNumber(log, aborted)} is from ${t2}, which was aborted`,
    );
    const later = parts
      .subarray(parts.indexOf(aborted))
      .find((each) => each >= 0 && !isAborted(evidence, each));
    if (later === undefined) return;
    findings.addRead(
      "dirty-update",
      part,
      [aborted, later],
      (read, t2, t3) =>
        `${read}: ${t3} appended ${shownNumber(log, later)} to what ${t2} had left, though ${t2} was aborted`,
    );
  }

  private reportUnwritten(part: number, place: number): void {
    const { log, findings } = this;
    const value = log.numbers.valueOf(foundList(log, part).data[place] as number);
    findings.addRead(
      "garbage-read",
      part,
      [],
      (read) =>
        `${read}, but nobody appended ${JSON.stringify(value)} to ${shownKey(log, at(log.keys, part))}`,
    );
  }

  private reportRepeated(part: number, place: number): void {
    const { log, findings } = this;
    const value = log.numbers.valueOf(foundList(log, part).data[place] as number);
    findings.addRead(
      "duplicate-elements",
      part,
      [],
      (read) => `${read}, with ${JSON.stringify(value)} twice, which was appended once`,
    );
  }

  /** Reports an append whose value its own transaction had already read. */
  private findFutureRead(append: number): void {
    const { log, previous } = this.evidence;
    for (let part = previous[append] as number; part !== -1; part = previous[part] as number) {
      if (at(log.kinds, part) === APPEND || at(log.kinds, part) === FOUND_NOTHING) continue;
      const { data, length } = foundList(log, part);
      const seen = data.lastIndexOf(at(log.values, append), length - 1);
      if (seen === -1) return;
      this.isUnusableRead[part] = 1;
      this.findings.addRead(
        "future-read",
        part,
        [],
        (read) => `${read} before it appended ${shownNumber(log, append)} itself`,
      );
      return;
    }
  }

  /**
   * Checks that a read returns the transaction's previous read of the key, followed by its appends since
   * then.
   */
  private checkOwnView(part: number): void {
    const { log, isUnusableRead, findings } = this;
    const { previous } = this.evidence;
    const own: number[] = [];
    let before = previous[part] as number;
    while (before !== -1 && at(this.log.kinds, before) === APPEND) {
      own.push(at(this.log.values, before));
      before = previous[before] as number;
    }
    own.reverse();
    const found = foundList(log, part);
    const earlier = before === -1 ? null : foundList(log, before);
    if (before !== -1 && isUnusableRead[before] === 1) isUnusableRead[part] = 1;
    const from = found.length - own.length;
    const hasOwn = from >= 0 && own.every((value, place) => found.data[from + place] === value);
    const isSame =
      earlier === null ||
      (earlier.length === from &&
        (earlier.data === found.data ||
          earlier.data.subarray(0, from).every((value, place) => found.data[place] === value)));
    if (hasOwn && isSame) return;
    if (!hasOwn || this.hasAppended(before)) isUnusableRead[part] = 1;
    findings.addRead("internal", part, [], (read) => {
      const before = earlier === null ? [] : earlier.data.subarray(0, earlier.length);
      const expected = [...before, ...own].map((value) => log.numbers.valueOf(value));
      const ending = earlier === null ? "it ended with" : "it was";
      return `${read}, but according to its own earlier reads and appends ${ending} ${shownData(expected)}`;
    });
  }

  private hasAppended(from: number): boolean {
    for (let part = from; part !== -1; part = this.evidence.previous[part] as number)
      if (at(this.log.kinds, part) === APPEND) return true;
    return false;
  }
}
