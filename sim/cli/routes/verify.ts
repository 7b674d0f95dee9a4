import { parseRuns, parseTimeBudget } from "../parse/parse-budget.ts";
import { type FlagsOf, manyArguments, parsed, type Route, text, toggle, withDefault } from "../route.ts";
import { json, save } from "./parameters.ts";

export const verify = {
  brief: "Check whether a change has repaired a finding",
  usage: ["[ID|PLAN...] [FLAGS]"],
  intro: `Tries findings again, with the code as it is now. Without an argument, it takes
all that run has written to reports/findings/.

A repair changes the calls that the saved plan aimed at. So after that plan, a
race or a partial failure is searched for in all pairs of requests, and with all
faults, that its operations have now. Any other plan runs with its faults at
other steps, at other times and for longer, and with other schedules: the
nearest first, up to --runs.

  repaired      nothing failed; the output says what was tried
  STILL FAILS   in this way or another; a new plan goes to reports/verify/
  NOT TESTED    its requests are refused, no fault hit anything, a run could not
                end, or the time was up

--save keeps one finding in scenarios/regressions/, where cache-sim run replays
it: the plan that still fails, or one whose faults hit the repaired code.`,
  outro: `EXAMPLES
  cache-sim verify
  cache-sim verify 5f3c2e1a --json
  cache-sim verify 5f3c2e1a --save double-charge
  cache-sim verify small.plan.json --runs 200

EXIT CODES
  0    all are repaired
  1    one still fails
  2    bad usage or a bad plan, or a file could not be written
  3    none fails, but one was not tested
  130  interrupted by Ctrl-C (143: by SIGTERM)`,
  flags: {
    save,
    force: toggle("Replace a regression"),
    runs: withDefault("40", parsed(parseRuns, "N", "Maximum runs near a plan")),
    timeBudget: withDefault("10m", parsed(parseTimeBudget, "TIME", "Time limit for each finding")),
    reports: withDefault("reports", text("DIR", "Folder that run has written")),
    json,
  },
  positional: manyArguments("ID|PLAN", "The id of a finding, or the file of a plan"),
} satisfies Route;

export type VerifyFlags = FlagsOf<typeof verify>;
