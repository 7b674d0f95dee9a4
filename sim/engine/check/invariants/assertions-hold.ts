import { time } from "../../text/time-text.ts";
import { defineInvariant } from "../counterexample.ts";

/**
 * Reports one violation for each failed assertion, at its first failure. The summary has no quotes around the
 * assertion's message, because quoted text is ignored when failures are grouped.
 */
export const assertionsHold = defineInvariant({
  name: "assertions-hold",
  isUnconditional: true,
  isPrefixClosed: true,
  summary: "No `always` in a program is false, and no `unreachable` is reached.",
  check: ({ assertions = [] }) =>
    assertions
      .filter(({ status }) => status === "failed")
      .map(({ kind, message, machine, atUs, place, details }) => ({
        summary: `${machine} ${kind === "unreachable" ? "reached the unreachable" : "failed an assertion"}: ${message}${place === undefined ? "" : ` (${place})`}`,
        notes: [`First at ${time(atUs)}${details === undefined ? "" : `, with ${details}`}.`],
      })),
});
