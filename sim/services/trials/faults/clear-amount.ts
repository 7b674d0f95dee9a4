/** A balance that grows by 1 looks like a counter, so faults are injected into a request with a larger amount. */
import type { Survey } from "../survey.ts";
import type { Candidate, Surveyed } from "../surveyed.ts";
import { changesIn, type FieldUpdate, growsByOne } from "../updates.ts";
import { isWrite } from "./points.ts";

const fieldsOf = ({ seen }: Candidate): FieldUpdate[] =>
  changesIn(seen.effects).updates.flatMap(({ fields }) => fields);

/** The operation with 2 in place of 1, if a stored number then grows by 2. Otherwise the operation itself. */
export async function withClearAmount(survey: Survey, of: Surveyed): Promise<Surveyed> {
  const paths = new Set(
    fieldsOf(of)
      .filter(growsByOne)
      .map(({ path }) => path),
  );
  const commits = new Set(of.calls.filter(isWrite).map((call) => call.transaction ?? call));
  if (paths.size === 0 || commits.size < 2) return of;
  const growsByTwo = ({ path, from, to }: FieldUpdate): boolean =>
    paths.has(path) && Number(to[0]) - Number(from[0]) === 2;
  for (const [amountField, value] of of.source.numbersOf?.(of.request.f) ?? [[undefined, 1] as const]) {
    const larger = value === 1 ? await survey.variant(of, { amountField, amount: 2 }) : null;
    if (larger !== null && fieldsOf(larger).some(growsByTwo))
      return { ...of, request: larger.request, choice: larger.choice };
  }
  return of;
}
