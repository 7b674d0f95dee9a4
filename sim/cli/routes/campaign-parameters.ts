import { parseTimeBudget } from "../parse/parse-budget.ts";
import { wholeNumber } from "../parse/whole-number.ts";
import { parseOutput } from "../parse/parse-campaign-flags.ts";

/** Format and file of a campaign's report. */
export const output = {
  kind: "parsed",
  parse: parseOutput,
  brief: "Write the report; repeatable",
  placeholder: "FORMAT=FILE",
  variadic: true,
  optional: true,
} as const;

export const tag = {
  kind: "parsed",
  parse: String,
  brief: "Only scenarios with this tag",
  placeholder: "TAG",
  variadic: true,
  optional: true,
} as const;

export const workers = {
  kind: "parsed",
  parse: wholeNumber(1, 256),
  brief: "Worker threads (one per core)",
  placeholder: "N",
  optional: true,
} as const;

export const runLimit = {
  kind: "parsed",
  parse: parseTimeBudget,
  brief: "Time limit of one run (60s)",
  placeholder: "TIME",
  optional: true,
} as const;
