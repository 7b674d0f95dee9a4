/**
 * Runs a script with the option `faults`. Like every saved failure, the list fails again, or passes after its
 * variations have passed too, or is untested.
 */
import { shortList } from "../../engine/check/wording.ts";
import {
  type ListedRun,
  movedToOtherLines,
  movedToOtherNodes,
  scriptVariation,
  scriptVariationCount,
} from "./fault-variations.ts";
import { checkFaultList, faultListProblem, type PlacedFault } from "./placed-fault.ts";
import type { FinishedRun } from "./script-runner.ts";
import type { ScriptSetup } from "./script-target.ts";
import { anchorText, findCall } from "./tracked-call.ts";

/** A variation counts only if its faults all happen. This bounds the runs that replace the others. */
const ATTEMPTS_PER_VARIATION = 3;
const CALLS_SHOWN_MAX = 20;

/**
 * @param run runs the script, and throws if it fails
 * @returns why the list no longer tests anything, or null if a run with all of its faults has passed
 */
export async function runListedFaults(
  setup: ScriptSetup,
  faults: readonly PlacedFault[],
  run: (request: ListedRun) => Promise<FinishedRun>,
): Promise<string | null> {
  const { seeds } = setup;
  checkFaultList(faults, setup.planFor(seeds.first));
  async function runAtEachLine(seed: number): Promise<FinishedRun> {
    const finished = await run({ seed, faults });
    for (const moved of movedToOtherLines(faults, finished.calls)) await run({ seed, faults: moved });
    return finished;
  }
  const first = await runAtEachLine(seeds.first);
  let isTested = hasTested(first);
  for (let seed = seeds.first + 1; seed <= seeds.last; seed++)
    if (hasTested(await runAtEachLine(seed))) isTested = true;

  const count = scriptVariationCount(setup);
  let passedCount = 0;
  for (
    let number = 1;
    passedCount < count && number <= count * (isTested ? ATTEMPTS_PER_VARIATION : 1);
    number++
  ) {
    const varied = scriptVariation({ seed: seeds.last, faults }, number, first.calls, setup);
    // Another seed may draw a cluster that lacks a machine of the list.
    if (faultListProblem(varied.faults, setup.planFor(varied.seed)) !== undefined) continue;
    if (!hasTested(await run(varied))) continue;
    passedCount++;
    // A fault that moved to another call does not show that the listed call still happens.
    isTested ||= varied.faults === faults;
  }
  if (count > 0)
    for (const moved of movedToOtherNodes(faults, first.calls, setup))
      await run({ seed: seeds.first, faults: moved });
  return isTested ? null : whyUntested(first);
}

const hasTested = (run: FinishedRun): boolean =>
  run.missed.length === 0 && !run.hasFailed && absentUntil(run) === undefined;

/** Finds a call that a stall waits for, but that the script no longer makes. */
const absentUntil = ({ happened, calls }: FinishedRun): PlacedFault["until"] =>
  happened.find(({ until }) => until !== undefined && findCall(calls, until) === undefined)?.until;

function whyUntested(run: FinishedRun): string {
  const { calls } = run;
  const [fault] = run.missed;
  // A stall can name a sleep too, but the list may be cut, so sleeps come last.
  const ranked = [...calls.filter(({ isTestWait }) => isTestWait !== true), ...calls];
  const names = new Set(ranked.map(({ call }) => call));
  const gone = `but that call no longer happens.\nThe calls that do happen: ${shortList([...names], CALLS_SHOWN_MAX) || "none"}`;
  const until = absentUntil(run);
  if (until !== undefined) return `the option faults has a stall until ${anchorText(until)}, ${gone}`;
  if (fault === undefined) return "every run with the listed faults ended with a known failure";
  const anchor = fault.call === undefined ? undefined : { call: fault.call, nth: fault.nth };
  if (anchor !== undefined && findCall(calls, anchor) === undefined)
    return `the option faults has a fault at ${anchorText(anchor)}, ${gone}`;
  const place = anchor === undefined ? "" : ` at ${anchorText(anchor)}`;
  return `the ${fault.kind} fault${place} of the option faults did not begin, because its moment never came or the fault budget forbade it`;
}
