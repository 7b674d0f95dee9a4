/**
 * The kinds of bugs that the simulator can look for in services. Reports list which kinds were checked and
 * which were not.
 */
import { isolationLevels } from "../../../engine/check/transactions/isolation-levels.ts";
import { ALL_OR_NONE, NO_DUPLICATE_EFFECTS, NO_RACES, SCALES_OUT } from "../../../campaign/trials/trials.ts";

/** An event that must have occurred in a run for certain checks to be meaningful. */
export type Circumstance =
  | "write"
  | "final-check"
  | "call-after-faults"
  | "assertion"
  | "backend-call"
  | "lost-connection"
  | "shutdown";

interface BugKind {
  readonly name: string;
  /** The invariants or built-in checks that detect this kind of bug. At least one must have run. */
  readonly checks: readonly string[];
  readonly needs: readonly Circumstance[];
  /** One sentence that tells the user what is required to detect this kind of bug. */
  readonly requires: string;
}

/**
 * A check name that counts as run if `operations-end` verified one of the user's operations after the faults
 * ended.
 */
export const AUDIT = "audit";

export const BUG_KINDS: readonly BugKind[] = [
  {
    name: "lost writes",
    checks: ["created-stays-readable"],
    needs: ["write", "final-check"],
    requires: "This check needs a created resource that a route can read back after the faults",
  },
  {
    name: "undone deletes",
    checks: ["deleted-stays-deleted"],
    needs: ["write", "final-check"],
    requires: "This check needs a deleted resource that a route can read back after the faults",
  },
  {
    name: "races",
    checks: [NO_RACES, "linearizable", ...isolationLevels.map(({ name }) => name)],
    needs: [],
    requires: "This check needs the scenario races, a model, or an isolation level",
  },
  {
    name: "partial failures",
    checks: [ALL_OR_NONE],
    needs: [],
    requires: "This check needs the scenario partial-failures",
  },
  {
    name: "failure to recover",
    checks: [AUDIT, "no-lasting-5xx", "tests-pass-again"],
    needs: ["call-after-faults"],
    requires: "This check needs a run with requests after its faults are over",
  },
  {
    name: "uncaught errors",
    checks: ["no-unhandled-rejection"],
    needs: [],
    requires: "This check needs a run of a scenario with random faults",
  },
  {
    name: "failed assertions",
    checks: ["assertions-hold"],
    needs: ["assertion"],
    requires: "This check needs an assertion of cache-sim/assert that is reached",
  },
  {
    name: "schema violations",
    checks: ["responses-fit-schema"],
    needs: [],
    requires: "This check needs an OpenAPI description with schemas of responses",
  },
  {
    name: "duplicate effects",
    checks: [NO_DUPLICATE_EFFECTS],
    needs: ["backend-call"],
    requires: "This check needs the scenario partial-failures, and a call to a backend",
  },
  {
    name: "hanging calls",
    checks: ["no-hanging-calls"],
    needs: ["backend-call"],
    requires: "This check needs a call to a backend, in a scenario with random faults",
  },
  {
    name: "missing reconnects",
    checks: ["reconnects"],
    needs: ["lost-connection"],
    requires: "This check needs a connection to a backend that breaks, in a scenario with random faults",
  },
  {
    name: "leaks",
    checks: ["no-leaks"],
    needs: [],
    requires: "This check needs a run of a scenario with random faults",
  },
  {
    name: "requests dropped at shutdown",
    checks: ["graceful-shutdown"],
    needs: ["shutdown"],
    requires: "This check needs a SIGTERM, in a scenario with random faults",
  },
  {
    name: "scale-out bugs",
    checks: [SCALES_OUT],
    needs: [],
    requires: "This check needs the scenario scale-out",
  },
];

export function bugKindsOf(
  ran: readonly string[],
  happened: Readonly<Record<Circumstance, boolean>>,
): string[] {
  return BUG_KINDS.filter(
    ({ checks, needs }) =>
      checks.some((check) => ran.includes(check)) && needs.every((need) => happened[need]),
  ).map(({ name }) => name);
}
