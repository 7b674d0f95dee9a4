import { buildCommand } from "@stricli/core";
import { validationTables } from "../../cache/validation/tables.ts";
import type { ValidateFlags } from "../commands/validate-command.ts";
import type { CliContext } from "../context.ts";
import { EXIT_CODES, type HelpText } from "../help-text.ts";
import { wholeNumber } from "../parse/whole-number.ts";
import { workers } from "./campaign-parameters.ts";

export const validateHelp: HelpText = {
  intro: `Reproduces published numbers with the cache in the simulator, and prints both
side by side: probabilistically bounded staleness, k-staleness, the availability
of quorums, the tail latency of fan-outs, placement and lost writes.`,
  outro: `TABLES
  ${validationTables.join(", ")}

EXAMPLES
  cache-sim validate
  cache-sim validate pbs --trials 50000
  cache-sim validate quorums k-staleness --json

${EXIT_CODES}`,
};

/** Enough for the four digits of the published numbers, within a few minutes. */
const TRIALS_USUAL = "20000";

export const validate = buildCommand<ValidateFlags, string[], CliContext>({
  docs: {
    brief: "Reproduce published numbers with the cache itself",
    fullDescription: validateHelp.intro,
    customUsage: ["[TABLE...] [FLAGS]"],
  },
  parameters: {
    flags: {
      trials: {
        kind: "parsed",
        // Fewer trials cannot measure a share of one in a thousand.
        parse: wholeNumber(1000, 1_000_000),
        brief: "Writes and reads for each cell of pbs",
        placeholder: "N",
        default: TRIALS_USUAL,
      },
      workers,
      json: { kind: "boolean", brief: "Print JSON", default: false, withNegated: false },
    },
    positional: {
      kind: "array",
      parameter: { parse: String, placeholder: "TABLE", brief: "Table to reproduce (all)" },
    },
  },
  loader: () => import("../commands/validate-command.ts"),
});
