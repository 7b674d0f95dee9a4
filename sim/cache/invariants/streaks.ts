/** Finds periods in which clients kept getting the same kind of result from one machine. */
import { compareByTime } from "../../engine/check/certificate.ts";
import type { History, Operation } from "../../engine/contract/history.ts";
import { pushTo } from "../../engine/kernel/collections.ts";

export interface Streak {
  readonly first: Operation;
  readonly last: Operation;
  readonly operations: readonly Operation[];
}

/**
 * A gap between operations longer than this fraction of the bound ends a streak, since nothing is known about
 * that time.
 */
const PAUSE_SHARE = 1 / 2;
const OPERATIONS_MIN = 4;

/**
 * Returns the streaks that last longer than `boundUs`.
 *
 * @param classify called for each completed operation, in call order
 */
export function findStreaks(
  history: History,
  boundUs: number,
  classify: (operation: Operation) => "continues" | "ends" | "ignored",
): Streak[] {
  const open = new Map<string, Operation[]>();
  const streaks: Streak[] = [];

  function close(machine: string): void {
    const operations = open.get(machine) ?? [];
    open.delete(machine);
    const [first, last] = [operations[0], operations.at(-1)];
    if (first === undefined || last === undefined || operations.length < OPERATIONS_MIN) return;
    if (last.callUs - first.returnUs > boundUs) streaks.push({ first, last, operations });
  }

  for (const operation of history.toSorted(compareByTime)) {
    const { machine, callUs, returnUs } = operation;
    const effect = machine === "none" || returnUs === Infinity ? "ignored" : classify(operation);
    if (effect === "ignored") continue;
    const pauseUs = callUs - (open.get(machine)?.at(-1)?.returnUs ?? callUs);
    if (effect === "ends" || pauseUs > boundUs * PAUSE_SHARE) close(machine);
    if (effect === "continues") pushTo(open, machine, operation);
  }
  for (const machine of open.keys()) close(machine);
  return streaks;
}
