import { buildCommand } from "@stricli/core";
import type { ShrinkFlags } from "../commands/shrink-command.ts";
import type { CliContext } from "../context.ts";
import { type HelpText, EXIT_CODES } from "../help-text.ts";
import { parseRuns, parseTimeBudget } from "../parse/parse-budget.ts";
import { file, whichFailure, whichRun } from "./parameters.ts";

export const shrinkHelp: HelpText = {
  intro: `Minimizes a failing plan. It removes operations, faults, machines and choices
as long as the plan fails in the same way: the same invariant, the same policy,
and the same kinds of operations and results in the counterexample. Then it
rounds times and fault intensities. It rejects a plan whose faults even a
correct system could not survive.

Runs of Node programs are expensive, so for them it rounds only a few numbers
and removes no pairs of parts, unless you add --thorough.

The same plan and the same --candidates give the same result. The command runs
the original and the result twice, to make sure that they are deterministic.

--save keeps the result in scenarios/regressions/, where cache-sim run replays
it. The expected result is "passes" if the policy promises the invariant, so
that the failure must not return, and "fails" otherwise.`,
  outro: `EXAMPLES
  cache-sim shrink scenarios/partition-heal.yaml --policy naive --seed 17
  cache-sim shrink calm --policy naive --seed 1 --invariant linearizable
  cache-sim shrink my.plan.json --time-budget 30s --out small.plan.json
  cache-sim shrink my.plan.json --html small.html
  cache-sim shrink my.plan.json --save lost-update --story "Two sets, one lost."

${EXIT_CODES}`,
};

export const shrink = buildCommand<ShrinkFlags, [string], CliContext>({
  docs: {
    brief: "Minimize a failing plan, and save it as a regression",
    fullDescription: shrinkHelp.intro,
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
      thorough: {
        kind: "boolean",
        brief: "Search longer, for Node programs",
        default: false,
        withNegated: false,
      },
      candidates: {
        kind: "parsed",
        parse: parseRuns,
        brief: "Maximum plans to try (5000)",
        placeholder: "N",
        optional: true,
      },
      timeBudget: {
        kind: "parsed",
        parse: parseTimeBudget,
        brief: "Time limit, such as 30s",
        placeholder: "TIME",
        optional: true,
      },
      out: { kind: "parsed", parse: String, brief: "Plan to write", placeholder: "FILE", optional: true },
      html: {
        kind: "parsed",
        parse: String,
        brief: "Write an HTML report of the result",
        placeholder: "FILE.html",
        optional: true,
      },
      save: {
        kind: "parsed",
        parse: parseName,
        brief: "Keep it as a regression",
        placeholder: "NAME",
        optional: true,
      },
      story: {
        kind: "parsed",
        parse: String,
        brief: "What the regression is about",
        placeholder: "TEXT",
        optional: true,
      },
      expect: {
        kind: "enum",
        values: ["fails", "passes"],
        brief: "Expected result of the regression",
        optional: true,
      },
      force: { kind: "boolean", brief: "Replace a regression", default: false, withNegated: false },
    },
    positional: {
      kind: "tuple",
      parameters: [{ ...file, brief: "Plan (JSON), or scenario (YAML) with --policy and --seed" }],
    },
  },
  loader: () => import("../commands/shrink-command.ts"),
});

/** A name of a file without its folder and its extension. Throws an Error with one line that says what is wrong. */
function parseName(input: string): string {
  if (/^[a-z0-9][a-z0-9-]{0,63}$/.test(input)) return input;
  throw new Error("expected a name of small letters, digits and '-', such as lost-update");
}
