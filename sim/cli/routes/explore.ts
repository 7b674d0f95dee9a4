import { wholeNumber } from "../parse/whole-number.ts";
import { type FlagsOf, manyArguments, parsed, type Route, text, toggle, withDefault } from "../route.ts";
import { workers } from "./campaign-parameters.ts";

export const explore = {
  brief: "Compare policies by cost, latency, staleness and losses",
  usage: ["STUDY... [FLAGS]"],
  intro: `Compares replication policies by their cost and by the invariants they violate.
All policies run with the same networks, faults, workloads and seeds. With
--full, each figure has a 95% confidence interval and its paired difference
from a baseline.

A study is a YAML file that lists policies, parameters, networks, faults,
workloads and measures. It may also set bounds, such as a maximum latency. The
first figures appear after one seed, and Ctrl-C then ends the study with a
report. The report is one screen: a table of all policies against the bounds,
the assumptions and defaults, and the policies that meet the bounds.

A TypeScript or JavaScript file can also define its own parameters, measures
and clients: see docs/simulator/studies-as-code.md.`,
  outro: `FORMATS
  --out DIR writes html, md, csv and json files. The html file links to HTML
  reports of some runs that violate an invariant.

EXAMPLES
  cache-sim explore studies/quorum-sizes.yaml
  cache-sim explore studies/sound-policies.yaml --seeds 400
  cache-sim explore my-study.yaml --precision 5% --out reports/mine
  cache-sim explore --measures`,
  flags: {
    // One seed gives no confidence interval.
    seeds: parsed(wholeNumber(2, 100_000), "N", "Maximum seeds; overrides the study"),
    precision: parsed(parsePrecision, "SHARE", "Stop when all intervals are this narrow"),
    quick: toggle("Two seeds; skip confirmation and safeLoad"),
    full: toggle("Also print every table"),
    workers,
    out: text("DIR", "Folder for the reports"),
    // Keep the default low, because each page needs a fully recorded run and several hundred kilobytes.
    pages: withDefault("8", parsed(wholeNumber(0, 1000), "N", "Maximum HTML reports of single runs")),
    measures: toggle("List the measures"),
  },
  takes: ["study"],
  positional: manyArguments("STUDY", "Study file (YAML, TypeScript or JavaScript)"),
} satisfies Route;

export type ExploreFlags = FlagsOf<typeof explore>;

/** Parses a fraction such as 5% or 0.05. */
function parsePrecision(input: string): number {
  const groups = /^\s*(?<number>\d+(?:\.\d+)?)\s*(?<percent>%?)\s*$/.exec(input)?.groups;
  const share = Number(groups?.["number"]) / (groups?.["percent"] === "%" ? 100 : 1);
  if (!(share > 0 && share <= 1)) throw new Error("expected a share above 0, such as 5%");
  return share;
}
