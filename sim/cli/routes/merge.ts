import { buildCommand } from "@stricli/core";
import type { MergeFlags } from "../commands/merge-command.ts";
import type { CliContext } from "../context.ts";
import { EXIT_CODES, type HelpText } from "../help-text.ts";
import { file } from "./parameters.ts";
import { output } from "./campaign-parameters.ts";

export const mergeHelp: HelpText = {
  intro: `Merges the reports of all shards of a campaign. Except for timings, the result
is the report that one machine would have written, byte for byte.

If shards are missing, half-written or interrupted, the report has the others,
and the exit code is 2 unless they found a failure. A shard that ran twice
counts once.`,
  outro: `EXAMPLES
  cache-sim run --shard 1/2 --output json=one.json
  cache-sim run --shard 2/2 --output json=two.json
  cache-sim merge one.json two.json --output junit=junit.xml

${EXIT_CODES}`,
};

export const merge = buildCommand<MergeFlags, string[], CliContext>({
  docs: {
    brief: "Merge the reports of all shards",
    fullDescription: mergeHelp.intro,
    customUsage: ["FILE.json... [FLAGS]"],
  },
  parameters: {
    flags: {
      output,
      baseline: {
        kind: "parsed",
        parse: String,
        brief: "Report of known failures",
        placeholder: "FILE.json",
        optional: true,
      },
      full: {
        kind: "boolean",
        brief: "Print every row, and more details",
        default: false,
        withNegated: false,
      },
    },
    positional: {
      kind: "array",
      parameter: { ...file, brief: "Reports that run --shard --output json=FILE wrote" },
      minimum: 1,
    },
  },
  loader: () => import("../commands/merge-command.ts"),
});
