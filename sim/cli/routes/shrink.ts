import { parseRuns, parseTimeBudget } from "../parse/parse-budget.ts";
import { choice, EXIT_CODES, type FlagsOf, oneArgument, parsed, type Route, text, toggle } from "../route.ts";
import { RUN_USAGE, save, whichFailure, whichRun } from "./parameters.ts";

export const shrink = {
  brief: "Minimize a failing plan, and save it as a regression",
  usage: RUN_USAGE,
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
  flags: {
    ...whichRun,
    invariant: whichFailure,
    thorough: toggle("Search longer, for Node programs"),
    candidates: parsed(parseRuns, "N", "Maximum plans to try (5000)"),
    timeBudget: parsed(parseTimeBudget, "TIME", "Time limit, such as 30s"),
    out: text("FILE", "Plan to write"),
    html: text("FILE.html", "Write an HTML report of the result"),
    save,
    story: text("TEXT", "What the regression is about"),
    expect: choice(["fails", "passes"], "Expected result of the regression"),
    force: toggle("Replace a regression"),
  },
  positional: oneArgument("FILE", "Plan (JSON), or scenario (YAML) with --policy and --seed"),
} satisfies Route;

export type ShrinkFlags = FlagsOf<typeof shrink>;
