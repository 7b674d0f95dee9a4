import type { Data, RecordedOperation } from "../formats/recorded-history.ts";
import { canonicalText } from "../models/call.ts";
import { countBelow } from "../register/sorted-search.ts";
import { ValueNumbers } from "../transactions/numbers-of.ts";
import {
  EVENTUAL,
  finalReads,
  IN_THE_BEGINNING,
  initialList,
  listOutputOf,
  type Workload,
} from "./workload.ts";
import { memoized } from "../../kernel/collections.ts";

interface Element {
  readonly value: Data;
  /** The call position of the element's first add that did not fail. */
  addedAt: number;
  failedAdd?: RecordedOperation;
  /** The earliest-ending operation that proves the element is in the set: its add, or a read. */
  known?: RecordedOperation;
  /** The last checked read that listed the element, for detecting duplicates. */
  listedBy?: RecordedOperation;
}

/**
 * Checks Jepsen's `set` and `set-full`, and Maelstrom's `g-set` and `broadcast`. An element is lost if the
 * last read lacks it, although it was acknowledged or read before. Unlike in `set-full`, every read marked
 * `:final?` must be complete too, so that one node's read cannot mask another node's loss.
 */
export const eventualSet: Workload = {
  ...EVENTUAL,
  name: "a grow-only set",
  checks:
    "final reads have every element that was acknowledged or read before; no read has one that was not added",
  hasInitial: true,
  check(operations, findings, initial) {
    const numbers = new ValueNumbers();
    const elements = new Map<number, Element>();
    const elementOf = (value: Data): Element => {
      const number = numbers.numberOf(value);
      return memoized(elements, number, () => ({ value, addedAt: Infinity }));
    };
    const learn = (element: Element, operation: RecordedOperation): void => {
      if (operation.returnAt < (element.known?.returnAt ?? Infinity)) element.known = operation;
    };
    const before = initialList(initial).map((input) => ({ ...IN_THE_BEGINNING, f: "add", input }));
    for (const add of [...before, ...operations.filter(({ f }) => f !== "read")]) {
      const element = elementOf(add.input);
      if (add.result === "fail") element.failedAdd = add;
      else element.addedAt = Math.min(element.addedAt, add.callAt);
      if (add.result === "ok") learn(element, add);
    }

    const reads = operations.filter(({ f, result }) => f === "read" && result === "ok");
    const reported = new Set<Element>();
    /** For each read, how many of its elements were known to be in the set when it began. */
    const knownCounts = reads.map((read) => {
      let knownCount = 0;
      for (const value of listOutputOf(read)) {
        const element = elementOf(value);
        if (element.addedAt < read.returnAt && element.listedBy !== read) {
          element.listedBy = read;
          learn(element, read);
          if ((element.known as RecordedOperation).returnAt < read.callAt) knownCount++;
          continue;
        }
        if (reported.has(element)) continue;
        const found = `T1 found ${canonicalText(value)}`;
        const { listedBy, failedAdd } = element;
        if (listedBy === read) findings.permit("duplicate", `${found} twice`, [read]);
        else if (failedAdd === undefined)
          findings.forbid("unexpected", `${found}, which nobody had added`, [read]);
        else findings.forbid("aborted-read", `${found}, but T2 had failed to add it`, [read, failedAdd]);
        reported.add(element);
      }
      return knownCount;
    });

    const lost = new Set<Element>();
    const finals = new Set(finalReads(reads, operations));
    const knownAts = [...elements.values()]
      .flatMap(({ known }) => known?.returnAt ?? [])
      .sort((a, b) => a - b);
    const stale = reads.filter(({ callAt }, index) => knownCounts[index] !== countBelow(knownAts, callAt));
    for (const read of stale.filter((each) => finals.has(each))) {
      const listed = new Set(listOutputOf(read).map(elementOf));
      for (const element of elements.values()) {
        const { known, value } = element;
        if (known === undefined || known.returnAt >= read.callAt || listed.has(element) || lost.has(element))
          continue;
        lost.add(element);
        const how = known.f === "read" ? "found" : "added";
        findings.forbid("lost", `T1 ${how} ${canonicalText(value)}, and the final read T2 lacks it`, [
          known,
          read,
        ]);
      }
    }

    const lastOf = new Map(reads.map((read) => [read.process, read]));
    const earlier = stale.filter((read) => !finals.has(read));
    const checkedCount = countBelow(knownAts, [...finals].at(-1)?.callAt ?? -Infinity);
    findings.count("stale reads before the end, which are allowed", earlier.length);
    findings.count(
      "clients whose last read is stale, and not marked :final?",
      earlier.filter((read) => lastOf.get(read.process) === read).length,
    );
    findings.count(
      "elements that are not checked, since no read began after them",
      knownAts.length - countBelow(knownAts, reads.at(-1)?.callAt ?? -Infinity),
    );
    if (finals.size === 0 && reads.length > 0) findings.leaveUndecided("no read marked :final? succeeded");
    else if (checkedCount === 0)
      findings.leaveUndecided("no read succeeded that began after an element was added");
  },
};
