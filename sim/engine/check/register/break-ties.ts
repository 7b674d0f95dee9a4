import type { TieRanks } from "../../contract/history.ts";
import type { RegisterOperation } from "./register-operation.ts";

/**
 * Moves calls and responses by fractions of a microsecond, so that their times show the order in which they
 * really happened.
 *
 * @returns null if no call followed a response within one microsecond
 */
export function breakTies(
  operations: readonly RegisterOperation[],
  ranks: TieRanks | undefined,
): RegisterOperation[] | null {
  if (ranks === undefined || !operations.some(({ id }) => ranks.calls.has(id))) return null;
  const returnsUs = new Set(operations.map(({ returnUs }) => returnUs));
  if (!operations.some(({ id, callUs }) => ranks.calls.has(id) && returnsUs.has(callUs))) return null;
  return operations.map((operation) => ({
    ...operation,
    callUs: operation.callUs + fractionUs(ranks.calls.get(operation.id)),
    returnUs: operation.returnUs + fractionUs(ranks.returns.get(operation.id)),
  }));
}

/**
 * Converts an event's rank within its microsecond to a fraction of a microsecond. The fraction grows with the
 * rank, but is too small to change a printed time.
 */
function fractionUs(rank = 0): number {
  return rank / (rank + 1) / 4;
}
