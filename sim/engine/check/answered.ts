import { CLIENT_PATIENCE_MS } from "../run/calls.ts";
import type { Operation } from "../contract/history.ts";

/**
 * Whether the client timed out locally, as opposed to receiving a "deadline" error from the system in time.
 */
export function isGivenUp({ error, returnUs, deadlineUs }: Operation): boolean {
  return error === "deadline" && returnUs >= deadlineUs + CLIENT_PATIENCE_MS * 1000;
}

/**
 * Whether the system responded to an operation. False if the client timed out, no machine was up, or the
 * machine crashed or the run ended before the response.
 */
export function isAnswered(operation: Operation): boolean {
  const { machine, returnUs, error } = operation;
  if (machine === "none" || returnUs === Number.POSITIVE_INFINITY) return false;
  return error !== "crashed" && !isGivenUp(operation);
}
