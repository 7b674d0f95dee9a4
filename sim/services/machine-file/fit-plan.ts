/** Fits a plan and a system of programs to each other: an old plan gets the system as it was, and a slow start delays the plan. */
import { hasRule, type Plan } from "../../engine/contract/plan.ts";
import { createDraw } from "../../engine/kernel/draw.ts";
import { type Fault, faultKind } from "../../engine/world/faults/index.ts";
import { wholeMicros } from "../../engine/world/quantities/quantity-text.ts";
import type { FitPlan, System } from "../../engine/contract/system.ts";

/** A first start that runs can leave out, such as one that migrates a database. */
export interface FirstStart {
  /** How many calls to databases a later start makes less. */
  readonly savedCalls: number;
  /** When a later start without faults is over. */
  readonly startupMs: number;
  /** The ids of the code that it runs, if `tracksCode` has asked for them. */
  readonly code?: readonly string[];
}

export interface ProgramSystem extends System {
  /** When a first start without faults is over, for plans with the rule `await-startup`. It may run a plan of its own. */
  readonly startupMs?: ((subject: string, isAborted?: () => boolean) => Promise<number>) | undefined;
  /** For plans with the rule `after-first-start`. Null if they must begin with the first start. It may run plans of its own. */
  firstStart?(subject: string, isAborted?: () => boolean, tracksCode?: boolean): Promise<FirstStart | null>;
  /** Why `firstStart` returned null, if that was an error. */
  firstStartError?(subject: string): string | undefined;
  /** Only if it uses the times of a recording: the system for plans that lack the rule `recorded-time`. */
  readonly withoutRecordedTime?: (() => Promise<System>) | undefined;
  /** Only if its run without faults has met a rate limit: the system for plans that lack the rule `other-addresses`. */
  readonly withOneAddress?: (() => Promise<System>) | undefined;
}

export const fitPlan: FitPlan = async (given, options) => {
  const system: ProgramSystem = options.system;
  const earlier =
    (hasRule(given, "recorded-time") ? undefined : system.withoutRecordedTime?.()) ??
    (hasRule(given, "other-addresses") ? undefined : system.withOneAddress?.());
  if (earlier !== undefined) return fitPlan(given, { ...options, system: await earlier });
  if (system.startupMs === undefined) return { plan: given, system };

  const { isAborted } = options;
  const isStopped = isAborted && (() => isAborted(0));
  const skips = hasRule(given, "after-first-start");
  const after = skips ? await system.firstStart?.(given.policy, isStopped) : null;
  const plan =
    skips && !after
      ? { ...given, rules: given.rules?.filter((rule) => rule !== "after-first-start") }
      : given;
  if (!hasRule(plan, "await-startup")) return { plan, system };
  const startupMs = after?.startupMs ?? (await system.startupMs(plan.policy, isStopped));
  return { plan: afterStartup(plan, startupMs), system };
};

/** A shorter start leaves most of a run, so the plan stays as it is. */
const SLOW_START_MS = 2000;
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
function afterStartup(plan: Plan, startupMs: number): Plan {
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
