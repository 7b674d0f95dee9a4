import type { Invariant } from "../../contract/invariant.ts";
import { time } from "../../text/time-text.ts";

/** One violation for each assertion, at its first failure. The message is not quoted, since fingerprints drop quoted text. */
export const assertionsHold: Invariant = {
  name: "assertions-hold",
  isUnconditional: true,
  isPrefixClosed: true,
  summary: "No `always` in a program is false, and no `unreachable` is reached.",
  check: ({ assertions = [] }) =>
    assertions
      .filter(({ status }) => status === "failed")
      .map(({ kind, message, machine, atUs, place, details }) => ({
        invariant: "assertions-hold",
        key: null,
        summary: `${machine} ${kind === "unreachable" ? "reached the unreachable" : "failed an assertion"}: ${message}${place === undefined ? "" : ` (${place})`}`,
        operations: [],
        notes: [`First at ${time(atUs)}${details === undefined ? "" : `, with ${details}`}.`],
      })),
};
