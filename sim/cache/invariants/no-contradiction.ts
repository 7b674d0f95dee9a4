import type { Invariant } from "../../engine/contract/invariant.ts";

/** One violation for each thing that cannot be. */
export const noContradiction: Invariant = {
  name: "no-contradiction",
  isUnconditional: true,
  isPrefixClosed: true,
  looksInside: true,
  summary:
    "Cross-replica assertions: the nodes' states are consistent, so no client can get a wrong answer later.",
  check({ contradictions = [] }) {
    return [...new Set(contradictions)].map((summary) => ({
      invariant: "no-contradiction",
      key: null,
      summary: `${summary.charAt(0).toUpperCase()}${summary.slice(1)}`,
      operations: [],
      notes: [],
    }));
  },
};
