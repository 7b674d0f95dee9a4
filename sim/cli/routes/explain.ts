import { buildCommand } from "@stricli/core";
import type { ExplainFlags } from "../commands/explain-command.ts";
import type { CliContext } from "../context.ts";
import { type HelpText, EXIT_CODES } from "../help-text.ts";
import { parseRuns } from "../parse/parse-budget.ts";
import { file, whichFailure, whichRun } from "./parameters.ts";

export const explainHelp: HelpText = {
  intro: `Explains why a plan fails, in three parts:

  what led to it       the causes of the violation, each with its event
  when it was decided  how often the plan still fails if all random choices
                       after a given moment are redrawn
  what it needs        the parts of the plan without which it passes

--html also writes an HTML report, with numbered steps in the diagram and a
curve of the probability of failure over time.

Run cache-sim shrink first: a small plan has a short explanation.`,
  outro: `EXAMPLES
  cache-sim explain reports/partition-heal-seed-1.shrunk.plan.json
  cache-sim explain partition-heal --policy naive --seed 1 --runs 100
  cache-sim explain my.plan.json --html why.html
  cache-sim explain my.plan.json --json

${EXIT_CODES}`,
};

export const explain = buildCommand<ExplainFlags, [string], CliContext>({
  docs: {
    brief: "Explain why a plan fails",
    fullDescription: explainHelp.intro,
    customUsage: [
      "FILE.plan.json [FLAGS]",
      "FILE.yaml --policy NAME --seed N [FLAGS]",
      "STUDY.yaml --under CONDITION --policy NAME --seed N [FLAGS]",
    ],
  },
  parameters: {
    flags: {
      ...whichRun,
      invariant: whichFailure,
      runs: {
        kind: "parsed",
        parse: parseRuns,
        brief: "Runs for each moment (50; fewer for Node programs)",
        placeholder: "N",
        optional: true,
      },
      html: {
        kind: "parsed",
        parse: String,
        brief: "Also write an HTML report",
        placeholder: "FILE.html",
        optional: true,
      },
      json: { kind: "boolean", brief: "Print JSON", default: false, withNegated: false },
    },
    positional: {
      kind: "tuple",
      parameters: [{ ...file, brief: "Plan (JSON), or scenario (YAML) with --policy and --seed" }],
    },
  },
  loader: () => import("../commands/explain-command.ts"),
});
