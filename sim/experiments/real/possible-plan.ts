import type { Plan } from "../../engine/contract/plan.ts";
import type { Programs } from "../../engine/contract/programs.ts";
import { counted, listed } from "../../engine/check/wording.ts";
import { type Fault, kindOfFault } from "../../engine/world/faults/index.ts";
import { ownDiskProblem } from "./own-disk.ts";

/** Why a simulated fault cannot be injected into real processes, by its scope. */
const REASONS: Readonly<Record<string, string>> = {
  network: "connections hide it",
  clock: "all processes share this computer's clock",
  disk: "this fault cannot be injected into a real disk",
};

/**
 * The minimum clock skew to allow. Real programs count whole milliseconds, so a value may expire this much
 * too early.
 */
const CLOCK_MS = 2;

export interface PossiblePlan {
  readonly plan: Plan;
  /** A short description of each part that was omitted. */
  readonly leftOut: readonly string[];
}

/** Removes the parts of a plan that real processes cannot run. */
export function possiblePlan(plan: Plan, programs: Programs): PossiblePlan {
  const hasInside = programs.inside !== undefined;
  const reasons = new Map(
    [...new Set(plan.faults.map(({ kind }) => kind))].map((kind) => [kind, whyNot(kind, hasInside)]),
  );
  const isTimed = ({ when }: Fault): boolean => when === undefined || hasInside;
  const faults = plan.faults.filter(
    (fault) => reasons.get(fault.kind) === null && isTimed(fault) && fault.leader === undefined,
  );
  const operations = plan.operations.flatMap((operation) => {
    const adapted = programs.adapt === undefined ? operation : programs.adapt(operation, plan);
    return adapted ?? (hasInside ? operation : []);
  });
  const possible = new Set(operations.map(({ id }) => id));
  const missing = plan.operations.filter(({ id }) => !possible.has(id));
  const { changes, detours, timing, thresholds, ...others } = plan;
  // Drop the transport settings: real processes open their own connections, and have discovered each other
  // before the run's clock starts.
  const { transport: _, discovery: __, ...cluster } = plan.cluster;
  return {
    plan: {
      ...others,
      ...(hasInside && { changes, detours, timing, thresholds }),
      cluster,
      clockSkewMs: Math.max(plan.clockSkewMs ?? 0, CLOCK_MS),
      faults,
      operations,
    },
    leftOut: [
      ...(plan.faults.every(isTimed) ? [] : ["faults at a step of the protocol"]),
      ...(plan.faults.some(({ leader }) => leader !== undefined) ? ["faults that aim at the leader"] : []),
      ...[...new Set(reasons.values())].flatMap((reason) => {
        const kinds = [...reasons.keys()].filter((kind) => reasons.get(kind) === reason);
        return reason === null ? [] : `fault${kinds.length > 1 ? "s" : ""} ${listed(kinds)} (${reason})`;
      }),
      ...[...new Set(missing.map(({ f }) => f))].map((f) => {
        return `${counted(missing.filter((operation) => operation.f === f).length, "operation")} ${f}`;
      }),
      ...(faults.some(({ kind }) => kind === "power-loss") ? ["loss of unsynced data"] : []),
      ...(plan.disk?.capacityBytes === undefined ? [] : ["the capacity of the disks"]),
      ...(hasInside ? [] : settingsOf(plan)),
      ...(programs.limits?.(plan) ?? []),
    ],
  };
}

function whyNot(kind: string, hasInside: boolean): string | null {
  if (kind === "full-disk") return ownDiskProblem();
  const { real, scope, needsPrograms } = kindOfFault({ kind });
  if (needsPrograms) return "only simulated calls are decoded";
  if (real === "instrumented") return hasInside ? null : "it happens inside a program";
  return real ? null : (REASONS[scope] ?? "it has no equivalent for real processes");
}

/** Describes the plan's settings that only instrumented programs can apply. */
function settingsOf({ changes = [], detours, timing, thresholds, cluster }: Plan): readonly string[] {
  return [
    ...(changes.length === 0 ? [] : ["changes of the members"]),
    ...(timing === undefined ? [] : ["the plan's timing"]),
    ...(thresholds === undefined ? [] : ["the plan's thresholds"]),
    ...(cluster.ttlMode === "relative" ? ["expiry by monotonic clocks"] : []),
    ...(detours === undefined ? [] : ["detours in the code"]),
  ];
}
