/** Counts the simple cases that a campaign ran against the list of each policy, and names the others. */
import { subjectName } from "../../../engine/contract/subject.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import type { DocumentRow, ListedCases } from "../../search/document/document.ts";
import { namesOf } from "./warnings.ts";

/** How many cases of each group the short form names. */
const NAMED_MAX = 3;

export function listedCases(rows: readonly DocumentRow[]): ListedCases[] {
  return [...groupBy(rows, ({ policy }) => policy)].flatMap(([policy, own]) => {
    const reachable = [...new Set(own.flatMap((row) => row.reachable))];
    const listed = reachable.flatMap((feature) => /^case\/(.*)/.exec(feature)?.[1] ?? []);
    if (listed.length === 0) return [];
    const [begun, met] = [namesOf("case-begun", own), namesOf("case", own)];
    const notRun = listed.filter((name) => !begun.has(name));
    const notSetUp = listed.filter((name) => begun.has(name) && !met.has(name));
    const ranCount = listed.length - notRun.length - notSetUp.length;
    const lostMessages = [...namesOf("case-lost", own)];
    return { policy, caseCount: listed.length, ranCount, notRun, notSetUp, lostMessages };
  });
}

/**
 * For each policy: the count, and a line for each group of cases that is left. Those lines begin with "Not".
 */
export function caseTexts(rows: readonly DocumentRow[], isFull: boolean): string[] {
  const namedMax = isFull ? Infinity : NAMED_MAX;
  function group(title: string, names: readonly string[]): string[] {
    const more = names.length > namedMax ? `; and ${names.length - namedMax} more (see --full)` : "";
    return names.length === 0 ? [] : [`${title}: ${names.slice(0, namedMax).join("; ")}${more}.`];
  }
  return listedCases(rows).flatMap(({ policy, caseCount, ranCount, notRun, notSetUp, lostMessages }) => [
    `Simple cases under ${subjectName(policy)}: ${ranCount} of ${caseCount} ran${isFull ? "" : " (each is one fault at one moment)"}.`,
    ...group(`Not run under ${subjectName(policy)}`, notRun),
    ...group(`Not set up under ${subjectName(policy)}`, notSetUp),
    ...group(`Kinds of messages lost once under ${subjectName(policy)}`, isFull ? lostMessages : []),
  ]);
}
