import { parseTimeBudget } from "../parse/parse-budget.ts";
import { EXIT_CODES, type FlagsOf, manyArguments, parsed, type Route, text } from "../route.ts";
import { baseline, full, output } from "./campaign-parameters.ts";

export const merge = {
  brief: "Merge the reports of all shards",
  usage: ["FILE.json... [FLAGS]"],
  intro: `Merges the reports of all shards of a campaign. Except for timings, the result
is the report that one machine would have written, byte for byte.

If shards are missing, half-written or interrupted, the report has the others,
and the exit code is 2 unless they found a failure. A shard that ran twice
counts once. It also takes the single report of a whole campaign.

With --base, only failures that a change has brought fail. DIR is a checkout of
the commit before it, installed and built. Each failure is tried there: first
its saved plan, then a search of its scenario. Run it in the folder where the
campaign ran.`,
  outro: `EXAMPLES
  cache-sim run --shard 1/2 --output json=one.json
  cache-sim run --shard 2/2 --output json=two.json
  cache-sim merge one.json two.json --output junit=junit.xml
  cache-sim merge all.json --base ../main --output github=-

${EXIT_CODES}`,
  flags: {
    output,
    baseline,
    base: text("DIR", "Checkout whose failures are known"),
    timeBudget: parsed(parseTimeBudget, "TIME", "Time to try failures there (60s)"),
    full,
  },
  positional: manyArguments("FILE", "Reports that run --shard --output json=FILE wrote", { minimum: 1 }),
} satisfies Route;

export type MergeFlags = FlagsOf<typeof merge>;
