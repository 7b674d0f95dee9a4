/** Fits a plan to a system that starts slowly, as one that migrates its database does. */
import type { Plan } from "../../engine/contract/plan.ts";
import { createDraw } from "../../engine/kernel/draw.ts";
import { type Fault, faultKind } from "../../engine/world/faults/index.ts";
import { wholeMicros } from "../../engine/world/quantities/quantity-text.ts";

/** A shorter start leaves most of a run, so the plan stays as it is. */
export const SLOW_START_MS = 2000;
/** The start was timed on a steady network, and that of a scenario may be slower. */
const MARGIN = 2;
/** One of so many seeds also has faults during the start. */
export const DISTURBED_EVERY = 4;

export const disturbsStartup = ({ seed }: Pick<Plan, "seed">): boolean => seed % DISTURBED_EVERY === 0;

/**
 * Clients and faults begin when the system is ready, and the time to recover grows by a start, since a restart may take as long.
 * The result has all times written out, and waits for nothing.
 *
 * @param startupMs how long the first start takes without faults
 */
export function afterStartup(plan: Plan, startupMs: number): Plan {
  if (startupMs < SLOW_START_MS) return plan;
  const { healMs, settleMs, endMs } = plan.phases;
  const early = disturbsStartup(plan) ? duringStartup(plan, startupMs) : [];
  const startMs = Math.ceil((MARGIN * startupMs) / 1000) * 1000;
  const delayMs = Math.ceil(Math.max(0, ...early.map((fault) => fault.endMs)) / 1000) * 1000 + startMs;
  const settled = (ms: number): number => wholeMicros(ms + delayMs + startMs);
  return {
    ...plan,
    startupMs,
    operations: plan.operations.map((operation) => ({
      ...operation,
      atMs: operation.atMs < settleMs ? wholeMicros(operation.atMs + delayMs) : settled(operation.atMs),
    })),
    faults: [...early, ...plan.faults.map((fault) => delayed(fault, delayMs))],
    ...(plan.measuredFromMs !== undefined && { measuredFromMs: plan.measuredFromMs + delayMs }),
    ...(plan.overBudget !== undefined &&
      early.length === 0 && {
        overBudget: Object.fromEntries(
          Object.entries(plan.overBudget).map(([name, ms = 0]) => [name, ms + delayMs]),
        ),
      }),
    phases: { healMs: wholeMicros(healMs + delayMs), settleMs: settled(settleMs), endMs: settled(endMs) },
    rules: plan.rules?.filter((rule) => rule !== "await-startup"),
  };
}

/** The same faults, in one stretch of the start. Errors of clocks would add up beyond their budget. */
function duringStartup({ seed, faults, phases: { healMs } }: Plan, startupMs: number): Fault[] {
  if (healMs === 0) return [];
  const stretch = createDraw(seed).int("startup", 0, Math.ceil(startupMs / healMs) - 1);
  return faults
    .filter(({ kind }) => faultKind(kind)?.clockFault === undefined)
    .map((fault) => delayed(fault, stretch * healMs));
}

function delayed(fault: Fault, ms: number): Fault {
  return { ...fault, startMs: wholeMicros(fault.startMs + ms), endMs: wholeMicros(fault.endMs + ms) };
}
