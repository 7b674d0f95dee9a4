/** The kinds of bugs that the simulator can look for in services. Verdicts list those that a campaign did look for, and the others. */
import { isolationLevels } from "../../../engine/check/transactions/isolation-levels.ts";
import { ALL_OR_NONE, NO_DUPLICATE_EFFECTS, NO_RACES } from "../../../engine/contract/trials.ts";

/** What may have happened in a run. A check that needs it has nothing to judge otherwise. */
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
  /** Invariants or built-in checks, of which one must have run. */
  readonly checks: readonly string[];
  readonly needs: readonly Circumstance[];
}

/** `operations-end`, if it had an operation of the user's own to judge after the faults. */
export const AUDIT = "audit";

export const BUG_KINDS: readonly BugKind[] = [
  { name: "lost writes", checks: ["created-stays-readable"], needs: ["write", "final-check"] },
  { name: "undone deletes", checks: ["deleted-stays-deleted"], needs: ["write", "final-check"] },
  {
    name: "races",
    checks: [NO_RACES, "linearizable", ...isolationLevels.map(({ name }) => name)],
    needs: [],
  },
  { name: "partial failures", checks: [ALL_OR_NONE], needs: [] },
  {
    name: "failure to recover",
    checks: [AUDIT, "no-lasting-5xx", "tests-pass-again"],
    needs: ["call-after-faults"],
  },
  { name: "uncaught errors", checks: ["no-unhandled-rejection"], needs: [] },
  { name: "failed assertions", checks: ["assertions-hold"], needs: ["assertion"] },
  { name: "schema violations", checks: ["responses-fit-schema"], needs: [] },
  { name: "duplicate effects", checks: [NO_DUPLICATE_EFFECTS], needs: ["backend-call"] },
  { name: "hanging calls", checks: ["no-hanging-calls"], needs: ["backend-call"] },
  { name: "missing reconnects", checks: ["reconnects"], needs: ["lost-connection"] },
  { name: "leaks", checks: ["no-leaks"], needs: [] },
  { name: "requests dropped at shutdown", checks: ["graceful-shutdown"], needs: ["shutdown"] },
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
