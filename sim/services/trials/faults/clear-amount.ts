/**
 * Chooses an unambiguous amount for the request under test. A balance that grows by 1 looks like a counter,
 * and a log entry for user 2 looks like a ledger row with an amount of 2.
 */
import { numberOf, stepOf } from "../amounts.ts";
import { valuesIn } from "../outcome.ts";
import type { Survey } from "../survey.ts";
import type { Candidate, Surveyed } from "../surveyed.ts";
import { changesIn } from "../updates.ts";
import { isWrite } from "./points.ts";

/**
 * Amounts to try instead of the recorded one. Both fit most balances, and there are two in case one equals an
 * id.
 */
const OTHER_AMOUNTS = [2, 7];

const stepsOf = ({ seen }: Candidate): number[] =>
  changesIn(seen.effects)
    .updates.flatMap(({ fields }) => fields.map(stepOf))
    .filter((step) => Math.abs(step) > 0);

/**
 * Scores how hard the request's amount is to recognize: counts changes by 1, and inserted values that equal a
 * change.
 */
function ambiguityOf(candidate: Candidate): number {
  const steps = stepsOf(candidate);
  const { inserts, updates } = changesIn(candidate.seen.effects);
  const listItems = updates.flatMap(({ fields }) =>
    fields.flatMap(({ from, to }) => (from.length === 0 ? to : [])),
  );
  const matches = [...inserts.flatMap(({ row }) => valuesIn(row)), ...listItems].filter((value) =>
    steps.some((step) => Math.abs(step) === Math.abs(numberOf(value))),
  );
  return matches.length + steps.filter((step) => step === 1 || (step === -1 && matches.length > 0)).length;
}

/** Changes the amount in a request if the recorded amount could be mistaken for a counter step or an id. */
export async function withClearAmount(survey: Survey, of: Surveyed): Promise<Surveyed> {
  const commits = new Set(of.calls.filter(isWrite).map((call) => call.transaction ?? call));
  if (commits.size < 2) return of;
  const sizes = new Set(stepsOf(of).map(Math.abs));
  let best: Candidate = of;
  for (const [amountField, value] of of.source.numbersOf?.(of.request.f) ?? [[undefined, 1] as const]) {
    for (const size of sizes.has(Math.abs(value)) ? OTHER_AMOUNTS : []) {
      if (ambiguityOf(best) === 0) break;
      const other = await survey.variant(of, { amountField, amount: Math.sign(value) * size });
      // Skip an amount that changes a different number of rows. It may have taken another branch, such as one
      // without a fee.
      if (other?.seen.effects.length !== of.seen.effects.length) continue;
      const isAmount = stepsOf(other).some((step) => Math.abs(step) === size);
      if (isAmount && ambiguityOf(other) < ambiguityOf(best)) best = other;
    }
  }
  return best === of ? of : { ...of, request: best.request, choice: best.choice };
}
