/** What the checks could not judge in one run of a script. */
import type { Policy } from "../../../src/index.ts";
import { clocksBeyondSkew } from "../../engine/plan/clock-band.ts";
import type { Outcome } from "../../engine/run/outcome.ts";
import { isBeyondRegister } from "./register-view.ts";
import type { ScriptNotes } from "./script-driver.ts";

interface Gap {
  /** Completes the sentence "simulate() did not check". */
  readonly unchecked: string;
  /** The error message, if a warning is not enough. */
  readonly failure?: string;
}

const untested = (reason: string): string =>
  `The script is untested: ${reason}\nIf this is intended, handle it with the option onUnchecked.`;

export function gapsOf(
  { record, evidence }: Outcome,
  { unawaited, unreadable }: ScriptNotes,
  policy: Policy,
): Gap[] {
  const { plan, history } = record;
  const hasLostData = plan.overBudget?.forgettingFromMs !== undefined;
  const areClocksOff = clocksBeyondSkew(plan) !== null;
  const gaps: Gap[] = [];
  if (unawaited)
    gaps.push({
      unchecked: `the code after ${unawaited}, which the script did not await`,
      failure: untested(
        `it returned without waiting for ${unawaited}. Look for a missing await, or for forEach with an async function.`,
      ),
    });
  if (unreadable) {
    // A policy such as `naive` makes no claim that calls return after a fault.
    const mayStayDown =
      !policy.honoursDeadlines || hasLostData || areClocksOff || history.some(({ f }) => f === "stop");
    gaps.push({
      unchecked: "the survival of writes to keys that were still unreadable a minute after the script",
      ...(!mayStayDown && {
        failure: untested(
          `the cluster did not recover. A minute after all faults had ended, it could not read ${unreadable}.`,
        ),
      }),
    });
  }
  if (hasLostData)
    gaps.push({
      unchecked: "consistency and durability after a majority of replicas may have lost their data",
    });
  if (areClocksOff)
    gaps.push({
      unchecked: "guarantees that rely on clocks, because the skew exceeded the option clockSkewMs",
    });
  const isLinearizable = evidence?.guarantees.some(({ name }) => name === "linearizable") === true;
  if (!isLinearizable && history.some(isBeyondRegister))
    gaps.push({
      unchecked:
        "results that only the invariant linearizable can judge, which the policy does not guarantee",
    });
  return gaps;
}
