import { visible } from "../../../campaign/report/text/visible.ts";
import { checkSummary } from "../../../campaign/trials/built-in-checks.ts";

/** Tells the user that a run has no failure to shrink or explain, but a warning that can be made one. */
export function warningAdvice(
  word: string,
  action: "shrink" | "explain",
  warned: readonly string[],
): string[] {
  const check = warned.find((name) => checkSummary(name) !== undefined);
  const text = `${word}: nothing to ${action}, because the finding is only a warning (${check ?? warned[0]}).`;
  const advice = `To make it fail the run, add to your .sim.ts file: checks: { "${check}": "fail" }.`;
  return check === undefined ? [visible(text)] : [visible(text), advice];
}
