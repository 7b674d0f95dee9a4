import { RANGE_SEEDS_MAX } from "../../cache/bugs/hunt-all.ts";
import { wholeNumber } from "../parse/whole-number.ts";
import { EXIT_CODES, type FlagsOf, parsed, repeatable, type Route, text, withDefault } from "../route.ts";
import { workers } from "./campaign-parameters.ts";
import { json, strategy } from "./parameters.ts";

export const bugs = {
  brief: "Test the simulator on bugs planted in the cache",
  intro: `Tests the simulator itself. It plants a set of known bugs in the cache,
one at a time, and runs seeds until a check finds each one. It also runs every
seed without the bug, where no check may fail.

The command succeeds when it finds each bug in every range of seeds and
raises no false alarm. This takes many minutes; --ranges 1 takes a few.

With --strategy more than once, each strategy hunts in the same ranges, and a
table compares how much time they took to find the bugs.`,
  outro: `EXAMPLES
  cache-sim bugs --ranges 5
  cache-sim bugs --bug votes-at-once --bug "never-*"
  cache-sim bugs --bug 35 --json
  cache-sim bugs --ranges 5 --strategy random --strategy guided
  cache-sim bugs --scenario small-worlds --ranges 1 --max-seeds 300

${EXIT_CODES}`,
  flags: {
    bug: repeatable(text("ID", "Number, name or pattern with *; repeatable")),
    ranges: withDefault("20", parsed(wholeNumber(1, 1000), "N", "Number of seed ranges")),
    maxSeeds: withDefault("2000", parsed(wholeNumber(1, RANGE_SEEDS_MAX), "N", "Maximum seeds per range")),
    scenario: text("NAME|FILE", "Use this scenario for every bug"),
    strategy: repeatable(strategy),
    workers,
    json,
  },
} satisfies Route;

export type BugsFlags = FlagsOf<typeof bugs>;
