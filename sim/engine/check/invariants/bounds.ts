import { time } from "../../text/time-text.ts";
import { defineInvariant } from "../counterexample.ts";

/**
 * Nothing grows beyond its bound: neither what a machine stores nor what it keeps for its own use. Each machine that
 * says how full it is (`Gauge`) is asked whenever it ends an operation, when it crashes, and when the run ends.
 *
 * One violation for each incarnation and bound, with the highest level that was seen.
 */
export const bounds = defineInvariant({
  name: "bounds",
  holdsAfterDataLoss: true,
  looksInside: true,
  isPrefixClosed: true,
  summary: "No data structure of a machine grows beyond its bound.",
  check: ({ accounts }) =>
    accounts.flatMap(({ machine, incarnation, peaks }) =>
      peaks
        .filter(({ level, max }) => !(level <= max))
        .map(({ name, level, max, atUs }) => ({
          summary: `${machine}, in life ${incarnation}, had ${level} ${name} at ${time(atUs)}; its bound is ${max}`,
        })),
    ),
});
