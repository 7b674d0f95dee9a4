import type { DirectFindings } from "./anomalies.ts";
import { at } from "./columns.ts";
import { type Evidence, isAborted } from "./evidence.ts";
import { type FoundList, foundList } from "./found.ts";
import { APPEND, FOUND_LIST, FOUND_NOTHING, FOUND_OTHER_LIST } from "./transaction-log.ts";
import { shownData, shownPart, shownKey, shownNumber } from "./shown.ts";
import { NOBODY } from "./writers.ts";

/**
 * Reports the anomalies that a single list read reveals.
 *
 * @returns 1 for each read that contradicts its own transaction's writes, and so must not be used to infer dependencies
 */
export function findListAnomalies(evidence: Evidence, findings: DirectFindings): Uint8Array {
  const { log, listOrders, previous, isIntermediate, writers } = evidence;
  const { kinds, keys, owners, values } = log;
  const isSpoilt = new Uint8Array(kinds.length);
  for (let part = 0; part < kinds.length; part++) {
    const kind = at(kinds, part);
    if (kind === APPEND) {
      if (previous[part] !== -1) findFutureRead(part);
      continue;
    }
    if (kind !== FOUND_LIST && kind !== FOUND_OTHER_LIST && kind !== FOUND_NOTHING) continue;
    if (previous[part] !== -1) checkOwnView(part);
    if (kind === FOUND_NOTHING) continue;
    const key = at(keys, part);
    const reader = at(owners, part);
    const found = foundList(log, part);
    if (kind === FOUND_OTHER_LIST) findInOtherList(part, found);
    else findInLongest(part, found.length);
    const last = writers.find(key, found.data[found.length - 1] as number);
    if (last >= 0 && isIntermediate[last] === 1 && at(owners, last) !== reader) {
      findings.add(
        "G1b",
        key,
        [reader, at(owners, last)],
        (t1, t2) =>
          `${t1} read ${shownPart(log, part)}, which ends with ${shownNumber(log, last)}: ${t2} appended more to it afterwards, ` +
          "so that this state was never committed",
      );
    }
  }
  return isSpoilt;

  function findInLongest(part: number, length: number): void {
    const { abortedAt, unwrittenAt, repeatedAt, writers: parts } = listOrders[at(keys, part)] ?? NO_ORDER;
    if (abortedAt < length) reportAborted(part, parts[abortedAt] as number, parts.subarray(0, length));
    if (unwrittenAt < length) reportUnwritten(part, unwrittenAt);
    if (repeatedAt < length) reportRepeated(part, repeatedAt);
  }

  function findInOtherList(part: number, found: FoundList): void {
    const key = at(keys, part);
    const parts = found.data.map((value) => writers.find(key, value));
    const aborted = parts.findIndex((each) => isAborted(evidence, each));
    if (aborted !== -1) reportAborted(part, parts[aborted] as number, parts);
    const unwritten = parts.indexOf(NOBODY);
    if (unwritten !== -1) reportUnwritten(part, unwritten);
    const repeated = parts.findIndex((each, place) => each >= 0 && parts.indexOf(each) < place);
    if (repeated !== -1) reportRepeated(part, repeated);
    const longest = log.lists[key];
    if (longest === undefined) return;
    findings.add("incompatible-order", key, [at(owners, part)], (t1) => {
      const other = Array.from(longest.data.subarray(0, longest.length), (value) =>
        log.numbers.valueOf(value),
      );
      return (
        `${t1} read ${shownPart(log, part)}, but others found ${JSON.stringify(other)}: neither is a prefix of the ` +
        "other, though a list only grows"
      );
    });
  }

  function reportAborted(part: number, aborted: number, parts: Int32Array): void {
    const key = at(keys, part);
    const reader = at(owners, part);
    findings.add(
      "G1a",
      key,
      [reader, at(owners, aborted)],
      (t1, t2) =>
        `${t1} read ${shownPart(log, part)}, in which ${shownNumber(log, aborted)} is from ${t2}, which was aborted`,
    );
    const later = parts
      .subarray(parts.indexOf(aborted))
      .find((each) => each >= 0 && !isAborted(evidence, each));
    if (later === undefined) return;
    findings.add(
      "dirty-update",
      key,
      [reader, at(owners, aborted), at(owners, later)],
      (t1, t2, t3) =>
        `${t1} read ${shownPart(log, part)}: ${t3} appended ${shownNumber(log, later)} to what ${t2} had left, though ${t2} was aborted`,
    );
  }

  function reportUnwritten(part: number, place: number): void {
    const value = log.numbers.valueOf(foundList(log, part).data[place] as number);
    findings.add(
      "garbage-read",
      at(keys, part),
      [at(owners, part)],
      (t1) =>
        `${t1} read ${shownPart(log, part)}, but nobody appended ${JSON.stringify(value)} to ${shownKey(log, at(keys, part))}`,
    );
  }

  function reportRepeated(part: number, place: number): void {
    const value = log.numbers.valueOf(foundList(log, part).data[place] as number);
    findings.add(
      "duplicate-elements",
      at(keys, part),
      [at(owners, part)],
      (t1) =>
        `${t1} read ${shownPart(log, part)}, with ${JSON.stringify(value)} twice, which was appended once`,
    );
  }

  /** Reports an append whose value its own transaction had already read. */
  function findFutureRead(append: number): void {
    for (let part = previous[append] as number; part !== -1; part = previous[part] as number) {
      if (at(kinds, part) === APPEND || at(kinds, part) === FOUND_NOTHING) continue;
      const { data, length } = foundList(log, part);
      const seen = data.lastIndexOf(at(values, append), length - 1);
      if (seen === -1) return;
      isSpoilt[part] = 1;
      findings.add(
        "future-read",
        at(keys, part),
        [at(owners, part)],
        (t1) => `${t1} read ${shownPart(log, part)} before it appended ${shownNumber(log, append)} itself`,
      );
      return;
    }
  }

  /** Checks that a read returns the transaction's previous read of the key, followed by its appends since then. */
  function checkOwnView(part: number): void {
    const own: number[] = [];
    let before = previous[part] as number;
    while (before !== -1 && at(kinds, before) === APPEND) {
      own.push(at(values, before));
      before = previous[before] as number;
    }
    own.reverse();
    const found = foundList(log, part);
    const earlier = before === -1 ? null : foundList(log, before);
    if (before !== -1 && isSpoilt[before] === 1) isSpoilt[part] = 1;
    const from = found.length - own.length;
    const hasOwn = from >= 0 && own.every((value, place) => found.data[from + place] === value);
    const isSame =
      earlier === null ||
      (earlier.length === from &&
        (earlier.data === found.data ||
          earlier.data.subarray(0, from).every((value, place) => found.data[place] === value)));
    if (hasOwn && isSame) return;
    if (!hasOwn || hasAppended(before)) isSpoilt[part] = 1;
    const reader = at(owners, part);
    findings.add("internal", at(keys, part), [reader], (t1) => {
      const before = earlier === null ? [] : earlier.data.subarray(0, earlier.length);
      const expected = [...before, ...own].map((value) => log.numbers.valueOf(value));
      const ending = earlier === null ? "it ended with" : "it was";
      return `${t1} read ${shownPart(log, part)}, but according to its own earlier reads and appends ${ending} ${shownData(expected)}`;
    });
  }

  function hasAppended(from: number): boolean {
    for (let part = from; part !== -1; part = previous[part] as number)
      if (at(kinds, part) === APPEND) return true;
    return false;
  }
}

const NO_ORDER = {
  writers: new Int32Array(),
  abortedAt: Number.POSITIVE_INFINITY,
  unwrittenAt: Number.POSITIVE_INFINITY,
  repeatedAt: Number.POSITIVE_INFINITY,
};
