import { buildCommand } from "@stricli/core";
import type { HuntFlags } from "../commands/hunt-command.ts";
import type { CliContext } from "../context.ts";
import { EXIT_CODES, type HelpText } from "../help-text.ts";
import { parseTimeBudget } from "../parse/parse-budget.ts";
import { parseFirstSeed } from "../parse/parse-seeds.ts";
import { parseShard } from "../parse/parse-shard.ts";
import { invariantFile, policy, release, strategy, systemFile, variant } from "./parameters.ts";
import { output, tag, workers, runLimit } from "./campaign-parameters.ts";

export const huntHelp: HelpText = {
  intro: `Continuous fuzzing: runs new seeds until you stop it or --for has passed.
Scenarios and policies whose coverage still grows get most of the time. The
default policies are all that give guarantees, as cache-sim list shows them.
With --system it runs your own scenarios, or else those tagged general
(dense, for Node.js programs).

The results are in --folder:
  index.html          the HTML report, updated at least once a minute
  campaign.json       the same as JSON
  *.plan.json         a plan for each distinct failure, with its HTML report
  *.shrunk.plan.json  the same plan, shrunk

Stop it at any time; the same command resumes the hunt. After a fix, start
another hunt in a new folder.

SEVERAL MACHINES
  Give each its --shard, in one folder or in several. merge joins the reports.`,
  outro: `EXAMPLES
  cache-sim hunt --policy abd
  cache-sim hunt partition-heal crash-restart --policy abd --for 2h
  cache-sim hunt --system ./shop.sim.ts --folder hunts/shop
  cache-sim hunt --shard auto/8 --for 8h
  cache-sim merge hunt/shard-*.json --output html=hunt/index.html

${EXIT_CODES}`,
};

export const hunt = buildCommand<HuntFlags, string[], CliContext>({
  docs: {
    brief: "Fuzz continuously, guided by coverage",
    fullDescription: huntHelp.intro,
    customUsage: ["[SCENARIO...] [FLAGS]"],
  },
  parameters: {
    flags: {
      for: {
        kind: "parsed",
        parse: parseTimeBudget,
        brief: "Time limit, such as 2h",
        placeholder: "TIME",
        optional: true,
      },
      folder: {
        kind: "parsed",
        parse: String,
        brief: "Folder for the results",
        placeholder: "DIR",
        default: "hunt",
      },
      firstSeed: {
        kind: "parsed",
        parse: parseFirstSeed,
        brief: "Start of a new hunt (1), or random",
        placeholder: "N",
        optional: true,
      },
      output,
      system: systemFile,
      variant: { ...variant, brief: "Variant of that system; repeatable", variadic: true },
      policy: { ...policy, brief: "Policy to run; repeatable", variadic: true, optional: true },
      invariant: { ...invariantFile, variadic: true },
      tag,
      strategy,
      release,
      strict: { kind: "boolean", brief: "Fail on any violation", default: false, withNegated: false },
      shard: {
        kind: "parsed",
        parse(input) {
          return parseShard(input, this.process.env);
        },
        brief: "One of several machines: 3/8, or auto",
        placeholder: "I/N",
        optional: true,
      },
      workers,
      runLimit,
    },
    positional: {
      kind: "array",
      parameter: { parse: String, placeholder: "SCENARIO", brief: "File, folder or name; '*' for all" },
    },
  },
  loader: () => import("../commands/hunt-command.ts"),
});
