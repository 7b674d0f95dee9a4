import { defineInvariant } from "../../engine/check/counterexample.ts";
import { countOperations } from "../../engine/check/decisive-reads.ts";
import { regular } from "../../engine/check/invariants/regular.ts";
import { hasFault } from "../adapter/uses.ts";
import { isMiss } from "./with-eviction.ts";

/**
 * The invariant `regular` without its check of misses, since any read may miss after data loss. It applies
 * even if the run exceeds its fault budget.
 */
export const noOutdatedHit = defineInvariant({
  name: "no-outdated-hit",
  summary:
    "Even after a loss of data, no get returns a value that was replaced or deleted. A miss is allowed.",
  isUnconditional: true,
  holdsAfterDataLoss: true,
  dependsOnClocks: "indirectly",
  evidence({ plan, history, disks }) {
    const fromUs = 1000 * (plan.overBudget?.forgettingFromMs ?? 0);
    const reads = history.filter(
      ({ kind, result, callUs }) => kind === "get" && result === "ok" && callUs >= fromUs,
    );
    // Exempt all reads if the `bit-rot` fault flipped no bits, for example because it named a file that does
    // not exist.
    const hasMissed = hasFault(plan, "bit-rot") && disks?.bitsFlipped === 0 && disks.bytesWritten > 0;
    return countOperations(reads, () => hasMissed);
  },
  check: (run) => regular.check({ ...run, history: run.history.filter((operation) => !isMiss(operation)) }),
});
