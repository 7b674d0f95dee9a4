import { buildCommand } from "@stricli/core";
import type { ExploreFlags } from "../commands/explore-command.ts";
import type { CliContext } from "../context.ts";
import { type HelpText } from "../help-text.ts";
import { wholeNumber } from "../parse/whole-number.ts";
import { workers } from "./campaign-parameters.ts";

export const exploreHelp: HelpText = {
  intro: `Compares replication policies: what each costs, and what it breaks. All policies
run with the same networks, faults, workloads and seeds. Each figure has a 95%
interval and the paired difference to a baseline.

A study is a YAML file with policies, parameters, networks, faults, workloads,
measures and, if you like, bounds. With bounds, the output names the cheapest
policy that meets them, and the bound that each other policy misses.`,
  outro: `FORMATS
  --out DIR writes html, md, csv and json files. The html file links to HTML
  reports of some runs that violate an invariant.

EXAMPLES
  cache-sim explore studies/quorum-sizes.yaml
  cache-sim explore studies/sound-policies.yaml --seeds 400
  cache-sim explore my-study.yaml --precision 5% --out reports/mine
  cache-sim explore --measures`,
};

export const explore = buildCommand<ExploreFlags, string[], CliContext>({
  docs: {
    brief: "Compare policies by cost, latency, staleness and losses",
    fullDescription: exploreHelp.intro,
    customUsage: ["STUDY... [FLAGS]"],
  },
  parameters: {
    flags: {
      seeds: {
        kind: "parsed",
        // One seed gives no confidence interval.
        parse: wholeNumber(2, 100_000),
        brief: "Maximum seeds; overrides the study",
        placeholder: "N",
        optional: true,
      },
      precision: {
        kind: "parsed",
        parse: parsePrecision,
        brief: "Stop when all intervals are this narrow",
        placeholder: "SHARE",
        optional: true,
      },
      workers,
      out: {
        kind: "parsed",
        parse: String,
        brief: "Folder for the reports",
        placeholder: "DIR",
        optional: true,
      },
      pages: {
        kind: "parsed",
        // Each takes some hundred kilobytes and a run with everything recorded.
        parse: wholeNumber(0, 1000),
        brief: "Maximum HTML reports of single runs",
        placeholder: "N",
        default: "8",
      },
      measures: { kind: "boolean", brief: "List the measures", default: false, withNegated: false },
    },
    positional: {
      kind: "array",
      parameter: { parse: String, placeholder: "STUDY", brief: "Study file (YAML)" },
    },
  },
  loader: () => import("../commands/explore-command.ts"),
});

/** A share such as 5% or 0.05. */
function parsePrecision(input: string): number {
  const groups = /^\s*(?<number>\d+(?:\.\d+)?)\s*(?<percent>%?)\s*$/.exec(input)?.groups;
  const share = Number(groups?.["number"]) / (groups?.["percent"] === "%" ? 100 : 1);
  if (!(share > 0 && share <= 1)) throw new Error("expected a share above 0, such as 5%");
  return share;
}
