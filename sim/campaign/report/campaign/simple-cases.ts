/** Counts the simple cases that a campaign ran against the list of each policy, and names the others. */
import { subjectName } from "../../../engine/contract/subject.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import { CASE_FEATURES } from "../../../engine/world/faults/simple-case.ts";
import type { DocumentRow, ListedCases } from "../../search/document/document.ts";

export function listedCases(rows: readonly DocumentRow[]): ListedCases[] {
  return [...groupBy(rows, ({ policy }) => policy)].flatMap(([policy, own]) => {
    const listed = namesAfter(
      CASE_FEATURES.met,
      own.flatMap(({ reachable }) => reachable),
    );
    if (listed.length === 0) return [];
    const features = own.flatMap(({ tally }) => tally.behaviour.features.map(([feature]) => feature));
    const met = namesAfter(CASE_FEATURES.met, features);
    const unmet = namesAfter(CASE_FEATURES.unmet, features);
    const left = listed.filter((name) => !met.includes(name));
    return {
      policy,
      caseCount: listed.length,
      ranCount: listed.length - left.length,
      notRun: left.filter((name) => !unmet.includes(name)),
      notSetUp: left.filter((name) => unmet.includes(name)),
      lostMessages: namesAfter(CASE_FEATURES.lost, features),
    };
  });
}

function namesAfter(prefix: string, features: readonly string[]): string[] {
  return [...new Set(features)].flatMap((each) => (each.startsWith(prefix) ? each.slice(prefix.length) : []));
}

/** How many cases of each group the short form names. */
const NAMED_MAX = 3;

/** One paragraph for each policy. */
export function caseTexts(all: readonly ListedCases[], isFull: boolean): string[] {
  const namedMax = isFull ? Infinity : NAMED_MAX;
  const group = (title: string, names: readonly string[]): string => {
    const more = names.length > namedMax ? `; and ${names.length - namedMax} more (see --full)` : "";
    return names.length === 0 ? "" : ` ${title}: ${names.slice(0, namedMax).join("; ")}${more}.`;
  };
  return all.map(
    ({ policy, caseCount, ranCount, notRun, notSetUp, lostMessages }) =>
      `Simple cases under ${subjectName(policy)}: ${ranCount} of ${caseCount} ran.` +
      group("Not run", notRun) +
      group("Could not be set up", notSetUp) +
      (isFull ? group("Kinds of messages lost once", lostMessages) : ""),
  );
}
