import type { Operation } from "../../../../engine/contract/history.ts";
import type { Plan } from "../../../../engine/contract/plan.ts";
import type { Finding } from "../../../search/findings.ts";
import { faultKind } from "../../../../engine/world/faults/index.ts";
import { alignedLines } from "../../text/columns.ts";
import type { Page } from "../../text/page.ts";
import { faultText } from "../../run/plan-summary.ts";
import { shownViolation } from "../../run/without-keys.ts";
import { counted, intervals } from "../../text/units.ts";
import { indented } from "../../text/wrap.ts";
import { easiestFirst } from "./plain-words.ts";
import { toldOperation } from "./told-operation.ts";

type Fault = Plan["faults"][number];

/** A finding that tells a newcomer what this is about, with the faults that were under way meanwhile. */
export interface Example {
  readonly finding: Finding;
  readonly faults: readonly Fault[];
  /** Null where it cannot be drawn. */
  readonly plan: Plan | null;
}

/** More is no story for a first look. */
const OPERATIONS_MAX = 4;
const FAULTS_SHOWN_MAX = 3;
/** The other invariants need an explanation. */
const INVARIANTS_MAX = 6;
/** Plans that are drawn for each of them: some milliseconds each. */
const PLANS_MAX = 15;

/**
 * Of all violations the one that is the easiest to understand: with a fault or two that leave the machines their memory,
 * few operations, and an invariant that needs no explanation. Null when there is none that a few operations prove.
 *
 * @param planOf the plan of a finding; null when it cannot be drawn
 */
export function chooseExample(
  findings: readonly Finding[],
  planOf: (finding: Finding) => Plan | null,
): Example | null {
  const short = findings
    .filter((finding) => sizeOf(finding) > 0 && sizeOf(finding) <= OPERATIONS_MAX)
    .toSorted((a, b) => sizeOf(a) - sizeOf(b));
  const easy = easiestFirst
    .slice(0, INVARIANTS_MAX)
    .flatMap((name) => short.filter((finding) => finding.name === name).slice(0, PLANS_MAX));
  const examples = (easy.length > 0 ? easy : short.slice(0, 1)).map((finding) =>
    exampleOf(finding, planOf(finding)),
  );
  return examples.toSorted((a, b) => difficultyOf(a) - difficultyOf(b))[0] ?? null;
}

/** Faults that everybody has met. */
const FAMILIAR: ReadonlySet<string> = new Set(["partition", "loss", "slow-link", "crash", "pause"]);
/** That it fails without any is told second best: this is about faults. */
const NO_FAULT = 2.5;

/**
 * That a machine forgets what it had in memory surprises nobody; a fault of an unfamiliar kind needs a story itself, and so does
 * a change of members.
 */
function difficultyOf({ faults, plan }: Example): number {
  const forgetting = faults.flatMap((fault) => {
    if (plan === null) return [];
    const { durability = "memory" } = plan.cluster;
    return faultKind(fault.kind)?.forgets(fault, { ...plan.cluster, durability }) ?? [];
  });
  const strange = faults.filter(({ kind, when }) => !FAMILIAR.has(kind) || when !== undefined);
  const familiarCount = faults.length - strange.length;
  const changeCount = plan?.changes?.length ?? 0;
  return faults.length === 0
    ? NO_FAULT
    : 3 * (forgetting.length + strange.length + changeCount) + familiarCount;
}

/** With the faults that overlap the time from the first of its operations to the last. */
export function exampleOf(finding: Finding, plan: Plan | null): Example {
  const operations = finding.violation === null ? [] : operationsOf(finding.violation);
  const fromMs = Math.min(...operations.map(({ callUs }) => callUs)) / 1000;
  const toMs = Math.max(...operations.map(({ returnUs }) => returnUs)) / 1000;
  const faults = plan?.faults.filter(({ startMs, endMs }) => endMs >= fromMs && startMs <= toMs) ?? [];
  return { finding, faults, plan };
}

/** What happened, in time order: the faults and the operations that cannot all be right. */
export function renderExample({ finding, faults, plan }: Example, page: Page): string[] {
  const { style } = page;
  const { violation } = finding;
  const operations =
    violation === null ? [] : operationsOf(plan === null ? violation : shownViolation(violation, plan));
  const told = alignedLines(
    operations.map((operation, index) => {
      const [deed, answer] = toldOperation(operation);
      // Where it shows that something is wrong.
      return [{ text: deed }, { text: answer, set: index === operations.length - 1 ? style.bad : undefined }];
    }),
    ["left", "left"],
  );
  const steps = [
    ...faults.slice(0, FAULTS_SHOWN_MAX).map((fault) => ({
      fromUs: fault.startMs * 1000,
      toUs: fault.endMs * 1000,
      text: style.notable(`FAULT ${faultText(fault)}`),
    })),
    ...operations.map(({ callUs, returnUs }, index) => ({
      fromUs: callUs,
      toUs: returnUs,
      text: told[index] ?? "",
    })),
  ].sort((a, b) => a.fromUs - b.fromUs);
  const times = intervals(steps);
  const hidden = faults.length - FAULTS_SHOWN_MAX;
  return indented(
    [
      ...steps.map(({ text }, index) => `${style.faint(`${times[index]} ms`)}  ${text}`),
      ...(hidden > 0 ? [style.faint(`and ${counted(hidden, "more fault")}`)] : []),
    ],
    "  ",
  );
}

function operationsOf({ operations }: { readonly operations: readonly Operation[] }): readonly Operation[] {
  return operations.toSorted((a, b) => a.callUs - b.callUs || a.returnUs - b.returnUs);
}

function sizeOf({ violation }: Finding): number {
  return violation?.operations.length ?? 0;
}
