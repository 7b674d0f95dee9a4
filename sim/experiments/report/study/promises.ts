import { listed } from "../../../engine/check/wording.ts";
import { groupBy } from "../../../engine/kernel/collections.ts";
import type { Broken, Commitment, Conduct, Loss } from "../../study/conduct.ts";
import { count, counted } from "../../../campaign/report/text/units.ts";
import { eventsText } from "./risks.ts";

/** The title of what a policy broke where no promise of it held. */
export const OUTSIDE = "violated where not guaranteed";

/** What a study says first: what each policy promises, whether it kept it, and what it broke besides. */
export interface PromiseTexts {
  readonly title: string;
  readonly lines: readonly PromiseLine[];
  /** What several promise alike, and what the names mean. */
  readonly remarks: readonly string[];
}

export interface PromiseLine {
  readonly policy: string;
  /** Without what the remarks say of several; empty when that is all there is. */
  readonly promises: string;
  /** Empty where nothing was promised, or broken. */
  readonly verdict: string;
  readonly isBroken: boolean;
  /** What it broke where no promise of it held; empty for nothing. */
  readonly others: string;
}

export function promiseTexts(conducts: readonly Conduct[]): PromiseTexts {
  const makers = conducts.filter(({ commitments }) => commitments.length > 0);
  const isShared = (commitment: Commitment): boolean =>
    makers.length > 1 && makers.every((each) => each.commitments.some((own) => isSame(own, commitment)));
  const shared = (makers[0]?.commitments ?? []).filter(isShared);
  const others = conducts.filter((conduct) => !makers.includes(conduct)).map(({ policy }) => policy);
  const hasOwn = makers.some(({ commitments }) => commitments.length > shared.length);
  const who = others.length === 0 ? "All" : `All but ${listed(others)}`;
  const runCounts = [...new Set(conducts.map(({ runCount }) => runCount))];
  return {
    title:
      "Each policy's guarantees, and whether it kept them" +
      (runCounts.length === 1 ? ` in ${counted(runCounts[0] ?? 0, "run")} each` : ""),
    lines: conducts.map((conduct) => ({
      policy: conduct.policy,
      promises:
        conduct.commitments.length === 0
          ? "nothing"
          : promisesText(conduct.commitments.filter((commitment) => !isShared(commitment))),
      verdict: verdictText(conduct),
      isBroken: conduct.breaches.length > 0,
      others: brokenText(conduct.others),
    })),
    remarks: [
      ...(shared.length === 0 ? [] : [`${who}${hasOwn ? " also" : ""} guarantee ${promisesText(shared)}.`]),
      ...(conducts.every((conduct) => conduct.others.length === 0)
        ? []
        : [
            "Not guaranteed: the policy never gives that guarantee, or it was waived after an event such as a failover, or for faults beyond the budget.",
          ]),
      "`npx cache-sim list --full` says what the names mean.",
    ],
  };
}

function isSame(a: Commitment, b: Commitment): boolean {
  return a.invariant === b.invariant && limitsOf(a) === limitsOf(b);
}

function verdictText({ commitments, breaches }: Conduct): string {
  const [first] = breaches;
  if (first === undefined) return commitments.length === 0 ? "" : "kept";
  const { seed, condition } = first.first;
  return `BROKEN: ${brokenText(breaches)}; see seed ${seed} under ${condition}`;
}

/** "linearizable in 12 runs, regular in 3" */
function brokenText(all: readonly Broken[]): string {
  const texts = all.map(
    ({ invariant, runCount }, place) =>
      `${invariant} in ${place === 0 ? counted(runCount, "run") : count(runCount)}`,
  );
  return texts.join(", ");
}

/** The most that a policy promises, in a few words. */
export function shortPromise({ commitments }: Conduct): string {
  const [first] = commitments;
  return first === undefined ? "nothing" : promisesText([first]);
}

/** "linearizable and acknowledged-writes-survive until a failover; no-expired-hit" */
function promisesText(commitments: readonly Commitment[]): string {
  return grouped(commitments, limitsOf);
}

/** "until a failover or data loss on a replica", "under five-copies"; empty for what holds always and everywhere. */
function limitsOf({ until, conditions, isEverywhere }: Commitment): string {
  return [
    ...(until.length === 0 ? [] : [`until ${eventsText(until)}`]),
    ...(isEverywhere ? [] : [`under ${listed(conditions)}`]),
  ].join(" ");
}

/** What is given up, to follow "gives up"; empty for nothing. */
export function lossText(losses: readonly Loss[]): string {
  return grouped(losses, ({ isBroken, under, after }) => {
    if (isBroken) return "(promised, but broken)";
    const where = under === "everywhere" || under.length === 0 ? [] : [`under ${listed(under)}`];
    return [...where, ...(after.length === 0 ? [] : [`after ${eventsText(after)}`])].join(" and ");
  });
}

/** The invariants, those of the same limits together: "a and b until c; d". */
function grouped<Each extends { readonly invariant: string }>(
  all: readonly Each[],
  limits: (each: Each) => string,
): string {
  const texts = [...groupBy(all, limits)].map(([limit, own]) =>
    `${listed(own.map(({ invariant }) => invariant))} ${limit}`.trimEnd(),
  );
  return texts.length <= 1 ? texts.join() : `${texts.slice(0, -1).join("; ")}; and ${texts.at(-1) ?? ""}`;
}
