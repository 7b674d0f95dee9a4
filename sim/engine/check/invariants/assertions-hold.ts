import { time } from "../../text/time-text.ts";
import { defineInvariant } from "../counterexample.ts";

/** One violation for each assertion, at its first failure. The message is not quoted, since fingerprints drop quoted text. */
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
