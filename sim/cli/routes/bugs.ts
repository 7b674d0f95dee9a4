import { buildCommand } from "@stricli/core";
import { RANGE_SEEDS_MAX } from "../../cache/bugs/hunt-all.ts";
import type { BugsFlags } from "../commands/bugs-command.ts";
import type { CliContext } from "../context.ts";
import { type HelpText, EXIT_CODES } from "../help-text.ts";
import { wholeNumber } from "../parse/whole-number.ts";
import { strategy } from "./parameters.ts";
import { workers } from "./campaign-parameters.ts";

export const bugsHelp: HelpText = {
  intro: `Tests the simulator itself. It plants the bugs of the bug bank in the cache,
one at a time, and runs seeds until a check finds each one. It also runs every
seed without the bug, where no check may fail.

The command succeeds when it finds each bug in every range of seeds and
raises no false alarm. This takes many minutes; --ranges 1 takes a few.

With --strategy more than once, each strategy hunts in the same ranges, and a
table compares how much time they took to find the bugs.`,
  outro: `EXAMPLES
  cache-sim bugs --ranges 5
  cache-sim bugs --bug votes-at-once --bug 'never-*'
  cache-sim bugs --bug 35 --json
  cache-sim bugs --ranges 5 --strategy random --strategy guided
  cache-sim bugs --scenario small-worlds --ranges 1 --max-seeds 300

${EXIT_CODES}`,
};

export const bugs = buildCommand<BugsFlags, [], CliContext>({
  docs: { brief: "Test the simulator on bugs planted in the cache", fullDescription: bugsHelp.intro },
  parameters: {
    flags: {
      bug: {
        kind: "parsed",
        parse: String,
        brief: "Number, name or pattern with *; repeatable",
        placeholder: "ID",
        variadic: true,
        optional: true,
      },
      ranges: {
        kind: "parsed",
        parse: wholeNumber(1, 1000),
        brief: "Number of seed ranges",
        placeholder: "N",
        default: "20",
      },
      maxSeeds: {
        kind: "parsed",
        parse: wholeNumber(1, RANGE_SEEDS_MAX),
        brief: "Maximum seeds per range",
        placeholder: "N",
        default: "2000",
      },
      scenario: {
        kind: "parsed",
        parse: String,
        brief: "Use this scenario for every bug",
        placeholder: "NAME|FILE",
        optional: true,
      },
      strategy: { ...strategy, variadic: true },
      workers,
      json: { kind: "boolean", brief: "Print JSON", default: false, withNegated: false },
    },
  },
  loader: () => import("../commands/bugs-command.ts"),
});
