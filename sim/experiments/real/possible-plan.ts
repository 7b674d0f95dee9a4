import type { Plan } from "../../engine/contract/plan.ts";
import type { Programs } from "../../engine/contract/programs.ts";
import { counted, listed } from "../../engine/check/wording.ts";
import type { Fault } from "../../engine/world/faults/index.ts";
import { ownDiskProblem } from "./own-disk.ts";

/** The kinds of faults that can always be injected into real processes. */
const POSSIBLE: ReadonlySet<string> = new Set([
  "partition",
  "crash",
  "crash-at",
  "crash-loop",
  "rolling-restart",
  "half-open",
  "power-loss",
  "pause",
  "slow",
  "slow-cpu",
  "slow-link",
  "loss",
  "congestion",
  "clog",
  "swizzle-clog",
  "reset",
  "accept-only",
  "slow-reader",
  "stale-dns",
  "dns-failure",
  "slow-dns",
  "idle-timeout",
  "jitter",
  "corrupt",
  "bit-rot",
]);

/** The kinds of faults that need an instrumented program (`Programs.inside`). */
const INSIDE: ReadonlySet<string> = new Set(["crash-point", "kill-process"]);

const ONE_CLOCK = "all processes share this computer's clock";
const ONE_DISK = "this fault cannot be injected into a real disk";

/** The reason why each other kind of fault cannot be injected into real processes. */
const REASONS: Readonly<Record<string, string>> = {
  aimed: "only simulated calls are decoded",
  duplicate: "connections hide it",
  reorder: "connections hide it",
  "clock-offset": ONE_CLOCK,
  "clock-drift": ONE_CLOCK,
  "clock-jump": ONE_CLOCK,
  "slow-disk": ONE_DISK,
  "sync-failure": ONE_DISK,
  "torn-write": ONE_DISK,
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
  if (INSIDE.has(kind)) return hasInside ? null : "it happens inside a program";
  return POSSIBLE.has(kind) ? null : (REASONS[kind] ?? "it has no equivalent for real processes");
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
