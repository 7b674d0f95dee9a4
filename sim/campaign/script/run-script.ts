/** Runs a script with each of its seeds, and turns a failure into the error of a test. */
import { missingEvidenceText } from "../testing/verdict.ts";
import {
  mergeEvidence,
  missingEvidence,
  type RunEvidence,
  withRequested,
} from "../../engine/contract/run-evidence.ts";
import { resolve } from "node:path";
import { htmlPage } from "../report/html/index.ts";
import { renderViolation } from "../report/run/certificate.ts";
import { timelineLines } from "../report/run/script-timeline.ts";
import { plainPage } from "../report/text/page.ts";
import { reasonOf } from "../search/findings.ts";
import type { Violation } from "../../engine/contract/invariant.ts";
import { outputText } from "../../engine/files/output.ts";
import { packageVersion } from "../../engine/files/package-files.ts";
import { writeFileWholeSync } from "../../engine/files/write-file.ts";
import { NondeterminismError } from "../../engine/kernel/tripwire.ts";
import { shown } from "../../engine/plan/load/load-problem.ts";
import { optionsFor } from "../../engine/registry/registry.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { run } from "../../engine/run/run.ts";
import { describeError } from "../../engine/text/describe-error.ts";
import { replay } from "../../engine/trace/replay.ts";
import { type Script, scriptDriver } from "./script-driver.ts";
import { type Gap, scriptGaps, type ScriptNotes } from "./script-gaps.ts";
import type { ScriptSetup, ScriptSystem } from "./script-target.ts";

/** What `simulate()` rejects with. If the script has thrown an error, this is the same object. */
export interface SimulationFailure extends Error {
  readonly seed: number;
  /** The path of the HTML report, if one was written. */
  readonly report?: string | undefined;
  /** The guarantees and invariants that the calls have violated. */
  readonly violations: readonly Violation[];
}

const REPORTS = "node_modules/.cache/cache-sim-scripts";
const VIOLATIONS_SHOWN = 2;
/** The name under which the report lists the script's own error. */
const SCRIPT = "script";

/** @throws SimulationFailure for the first seed that fails, or if all seeds together lack evidence */
export async function runScript<Api>(
  setup: ScriptSetup<Api>,
  script: Script<Api>,
  unchecked: Set<string>,
): Promise<void> {
  const { seeds, subject, required, isShipped } = setup;
  let evidence: RunEvidence | undefined;
  let hasMetFault = false;
  for (let seed = seeds.first; seed <= seeds.last; seed++) {
    const notes: ScriptNotes = { failure: null, unchecked };
    evidence = mergeEvidence(evidence, (await runSeed(setup, script, seed, notes)).evidence);
    hasMetFault ||= notes.hasMetFault === true;
  }
  const missing = missingEvidence(withRequested(evidence, { invariants: required, isShipped }));
  if (setup.scenario.faults.length > 0 && !hasMetFault)
    unchecked.add("the faults of the scenario, because none of them happened while the script ran");
  const [gap] = reportGaps(setup, setup.gaps?.() ?? [], unchecked);
  const reason = missing.length > 0 ? missingEvidenceText("The script", subject, missing) : gap;
  if (reason !== undefined) throw Object.assign(new Error(reason), { seed: seeds.first, violations: [] });
}

/** Adds the gaps to `unchecked`. @returns the messages of those that fail the test */
function reportGaps({ options }: ScriptSetup, gaps: readonly Gap[], unchecked: Set<string>): string[] {
  for (const gap of gaps) unchecked.add(outputText(gap.unchecked));
  if (options.onUnchecked !== undefined) return [];
  return gaps.flatMap(({ failure }) => (failure === undefined ? [] : outputText(failure)));
}

async function runSeed<Api>(
  setup: ScriptSetup<Api>,
  script: Script<Api>,
  seed: number,
  notes: ScriptNotes,
): Promise<Outcome> {
  const rerun =
    `Failed with seed ${seed} under ${setup.subject}. To run only this seed, add the option { seed: ${seed} }.` +
    (setup.options.seed === undefined ? `\nOr set CACHE_SIM_SEED=${seed} in the environment.` : "");
  const instance = setup.instantiate();
  const outcome = await run(...runArguments(setup, script, seed, notes, instance)).catch((error: unknown) => {
    const advice =
      error instanceof NondeterminismError
        ? ["A script cannot do real I/O: do it before simulate(), or use a fake."]
        : [];
    throw failureOf(error, [...advice, rerun], { seed, violations: [] });
  });
  const whyExpected = excusesOf(setup, outcome);
  const violations = outcome.violations.filter((each) => whyExpected(each) === null);
  const gaps = [...scriptGaps(notes), ...instance.gaps(outcome)];
  const [reason] = [...(instance.problems?.(outcome) ?? []), ...reportGaps(setup, gaps, notes.unchecked)];
  if (reason !== undefined && violations.length === 0)
    notes.failure ??= { error: new Error(reason), isTooLong: false };
  if (notes.failure === null && violations.length === 0) return outcome;

  const names = [...new Set(violations.map(({ invariant }) => invariant))].join(", ");
  const { error } = notes.failure ?? { error: new Error(`The script's calls violate ${names}.`) };
  const lines = violations
    .slice(0, VIOLATIONS_SHOWN)
    .flatMap((each) => [...renderViolation(each, null, plainPage), ""]);
  lines.push(...timelineLines(notes.timeline?.rows() ?? []), rerun);
  let report: string | undefined;
  if (setup.options.report !== false && notes.failure?.isTooLong !== true) {
    try {
      report = await writeReport(setup, script, outcome, notes, setup.options.report ?? REPORTS);
      lines.push(`Report: ${report}`);
    } catch (problem) {
      lines.push(`No report was written: ${(problem as Error).message}`);
    }
  }
  throw failureOf(error, lines, { seed, report, violations });
}

function runArguments<Api>(
  setup: ScriptSetup<Api>,
  script: Script<Api>,
  seed: number,
  notes: ScriptNotes,
  instance: ScriptSystem<Api> = setup.instantiate(),
): Parameters<typeof run> {
  setup.options.signal?.throwIfAborted();
  const plan = setup.planFor(seed);
  const invariants = optionsFor(setup.registry, plan).invariants.map(
    (each) => instance.adaptInvariant?.(each) ?? each,
  );
  return [
    plan,
    { system: instance.system, invariants, required: setup.required },
    scriptDriver(script, instance, setup, notes),
  ];
}

function excusesOf(
  { registry, required }: ScriptSetup,
  { record }: Outcome,
): (violation: Violation) => string | null {
  const whyExpected = reasonOf(registry, record.plan, false);
  return (violation) => ([SCRIPT, ...required].includes(violation.invariant) ? null : whyExpected(violation));
}

/** Passing seeds record no trace, so this runs the failing one again. @returns the path of the report */
async function writeReport<Api>(
  setup: ScriptSetup<Api>,
  script: Script<Api>,
  first: Outcome,
  { failure, timeline }: ScriptNotes,
  folder: string,
): Promise<string> {
  const { seed } = first.plan;
  const replayed = await replay(
    ...runArguments(setup, script, seed, { failure: null, unchecked: new Set() }),
  );
  const { outcome } = replayed;
  if (outcome.digest !== first.digest)
    throw new Error(
      "the script behaved differently when the seed ran again. Create its state inside the script.",
    );
  const operations = outcome.record.history.slice(-1);
  const own: Violation[] =
    failure === null
      ? []
      : [{ invariant: SCRIPT, key: null, summary: describeError(failure.error), operations, notes: [] }];
  const page = htmlPage(
    {
      ...replayed,
      outcome: { ...outcome, plan: outcome.record.plan, violations: [...own, ...outcome.violations] },
    },
    {
      command: `simulate({ ...options, seed: ${seed} }, script)`,
      timeline: timeline?.rows(),
      whyExpected: excusesOf(setup, outcome),
      writer: { code: packageVersion(), node: process.version },
    },
  );
  const path = resolve(folder, `seed-${seed}-${replayed.traceHash.slice(0, 12)}.html`);
  writeFileWholeSync(path, page);
  return path;
}

/** Extends the original error, so that a test runner still shows its diff and its line. */
function failureOf(
  thrown: unknown,
  lines: readonly string[],
  fields: Omit<SimulationFailure, keyof Error>,
): Error {
  const error =
    thrown instanceof Error && Object.isExtensible(thrown)
      ? thrown
      : new Error(thrown instanceof Error ? thrown.message : `The script threw ${shown(thrown)}`, {
          cause: thrown,
        });
  const { message: before, stack = "" } = error;
  const message = `${before.trimEnd()}\n\n${outputText(lines.join("\n"))}`;
  const framesAt = stack.indexOf("\n    at ", Math.max(0, stack.indexOf(before)) + before.length);
  const hidden = {
    message,
    stack: `${error.name}: ${message}${framesAt < 0 ? "" : stack.slice(framesAt)}`,
    violations: fields.violations,
  };
  for (const [name, value] of Object.entries(hidden))
    Object.defineProperty(error, name, { value, writable: true, configurable: true });
  return Object.assign(error, fields);
}
