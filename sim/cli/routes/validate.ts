import { validationTables } from "../../cache/validation/tables.ts";
import { wholeNumber } from "../parse/whole-number.ts";
import { EXIT_CODES, type FlagsOf, manyArguments, parsed, type Route, withDefault } from "../route.ts";
import { workers } from "./campaign-parameters.ts";
import { json } from "./parameters.ts";

/** Enough trials to compare with the four-digit published figures, while finishing in a few minutes. */
const TRIALS_USUAL = "20000";

export const validate = {
  brief: "Compare simulated results with published ones",
  usage: ["[TABLE...] [FLAGS]"],
  intro: `Reproduces published numbers with the cache in the simulator, and prints both
side by side: probabilistically bounded staleness, k-staleness, the availability
of quorums, the tail latency of fan-outs, placement, lost writes, queueing at
the database behind the cache, and a metastable failure. The table sampling
compares runs of a sample of the keys with complete runs, and the table load
compares busy processors, links and network cards with theory.`,
  outro: `TABLES
  ${validationTables.join("\n  ")}

EXAMPLES
  cache-sim validate
  cache-sim validate pbs --trials 50000
  cache-sim validate quorums k-staleness --json

${EXIT_CODES}`,
  flags: {
    // At least 1,000 trials are needed to measure a probability of one in a thousand.
    trials: withDefault(
      TRIALS_USUAL,
      parsed(wholeNumber(1000, 1_000_000), "N", "Writes and reads for each cell of pbs"),
    ),
    workers,
    json,
  },
  positional: manyArguments("TABLE", "Table to reproduce (all)"),
} satisfies Route;

export type ValidateFlags = FlagsOf<typeof validate>;
