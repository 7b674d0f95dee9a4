import { defineInvariant } from "../../engine/check/counterexample.ts";
import { regular } from "../../engine/check/invariants/regular.ts";
import type { Operation } from "../../engine/contract/history.ts";

/** What remains of `regular` when data is lost: any read may miss. No fault budget waives it. */
export const noOutdatedHit = defineInvariant({
  name: "no-outdated-hit",
  summary:
    "Even after a loss of data, no get returns a value that was replaced or deleted. A miss is allowed.",
  isUnconditional: true,
  holdsAfterDataLoss: true,
  dependsOnClocks: true,
  evidence: ({ history }) => ({
    checked: history.filter(({ kind, result }) => kind === "get" && result === "ok").length,
    waived: 0,
  }),
  check: (run) => regular.check({ ...run, history: run.history.filter((operation) => !isMiss(operation)) }),
});

function isMiss({ kind, value, effect, found = null }: Operation): boolean {
  return kind === "get" ? value === null : effect === "found" && found === null;
}
