import { buildCommand } from "@stricli/core";
import {
  type ReplayFlags,
  parseBreakPlace,
  parseEvent,
  parseExportKind,
  parsePort,
  parseStatePlace,
} from "../commands/replay-flags.ts";
import type { CliContext } from "../context.ts";
import { type HelpText, EXIT_CODES } from "../help-text.ts";
import { parseTimeBudget } from "../parse/parse-budget.ts";
import { file, invariantFile, programs, real, times, whichRun } from "./parameters.ts";

const event = { kind: "parsed", parse: parseEvent, placeholder: "EVENT" } as const;

export const replayHelp: HelpText = {
  intro: `Runs one plan again and records every event. Prints the first violation with the
operations that prove it and counts the others. Then come a summary of the plan,
the hash of its trace, and the events around the violation. The same plan prints
the same output on every computer. For Node.js programs it prints the requests
and queries that match the violation, each with its source line.

--until, --around, --state and --print show one part of the run instead.
--open writes an HTML report, to --html or into reports/, and opens it.
--twice runs the plan twice more and compares the runs, which finds a system
that is not deterministic.

--inspect waits for Chrome or an editor, and runs the plan once, without a time
limit. Virtual time stands still at a breakpoint. --break-at does the same, and
pauses at an event of the log or the report, or at a time such as 23.8ms.

A trace file contains its plan. Replaying it checks that the same trace results.

--real runs the machines as processes of this computer, in real time, under the
faults of the plan. Such runs are not deterministic: --times 50 repeats the run
and counts each outcome.

FORMATS of --export
  perfetto  for ui.perfetto.dev and chrome://tracing
  shiviz    for ShiViz: events with vector clocks
  mermaid   a sequence diagram of the events around the violation
  otlp      OpenTelemetry spans, in JSON
  jsonl     the trace, uncompressed
  edn       the history of client operations, for Knossos and Jepsen
  jepsen    the history in Jepsen's log format
  history   the history with all details, one operation per line`,
  outro: `EXAMPLES
  cache-sim replay scenarios/partition-heal.yaml --policy naive --seed 17
  cache-sim replay partition-heal --policy naive --seed 17 --open
  cache-sim replay my.plan.json --html run.html
  cache-sim replay my.plan.json --step
  cache-sim replay my.plan.json --real --times 10
  cache-sim replay my.plan.json --around 251 --state n3@251
  cache-sim replay my.plan.json --export perfetto run.json
  cache-sim replay --diff before.jsonl.gz after.jsonl.gz
  cache-sim replay reports/partition-heal-seed-17.plan.json --log all
  cache-sim replay partition-heal --policy naive --seed 17 --trace t.jsonl.gz
  cache-sim replay my.plan.json --log none --twice
  cache-sim replay my.plan.json --export edn h.edn
  cache-sim check h.edn

${EXIT_CODES}`,
};

export const replay = buildCommand<ReplayFlags, string[], CliContext>({
  docs: {
    brief: "Run one plan again and show what happened",
    fullDescription: replayHelp.intro,
    customUsage: [
      "FILE.plan.json [FLAGS]",
      "FILE.yaml --policy NAME --seed N [FLAGS]",
      "STUDY.yaml --under CONDITION --policy NAME --seed N [FLAGS]",
      "FILE.jsonl.gz [FLAGS]",
      "FILE --export FORMAT OUT",
      "--diff A.jsonl.gz B.jsonl.gz",
    ],
  },
  parameters: {
    flags: {
      ...whichRun,
      invariant: invariantFile,
      real,
      programs,
      times,
      log: {
        kind: "enum",
        values: ["violation", "all", "none"],
        brief: "Events to print",
        default: "violation",
      },
      full: { kind: "boolean", brief: "Print up to 20 violations", default: false, withNegated: false },
      until: { ...event, brief: "Print the events up to EVENT", optional: true },
      around: { ...event, brief: "Print the events around EVENT", optional: true },
      state: {
        kind: "parsed",
        parse: parseStatePlace,
        brief: "Print the state of a machine",
        placeholder: "n2@EVENT",
        optional: true,
      },
      print: {
        kind: "enum",
        values: ["journal", "calls"],
        brief: "Print audit logs, or all calls",
        optional: true,
      },
      json: {
        kind: "boolean",
        brief: "Print violations and their calls as JSON",
        default: false,
        withNegated: false,
      },
      step: {
        kind: "boolean",
        brief: "Step through the events in the terminal",
        default: false,
        withNegated: false,
      },
      inspect: { kind: "boolean", brief: "Run under a debugger", default: false, withNegated: false },
      inspectPort: {
        kind: "parsed",
        parse: parsePort,
        brief: "Port for the debugger (9229)",
        placeholder: "PORT",
        optional: true,
      },
      breakAt: {
        ...event,
        parse: parseBreakPlace,
        brief: "Pause the debugger at EVENT, or at a time",
        optional: true,
      },
      diff: {
        kind: "boolean",
        brief: "Compare two traces",
        default: false,
        withNegated: false,
      },
      html: {
        kind: "parsed",
        parse: String,
        brief: "Write an HTML report",
        placeholder: "FILE.html",
        optional: true,
      },
      open: {
        kind: "boolean",
        brief: "Open the HTML report in a browser",
        default: false,
        withNegated: false,
      },
      export: {
        kind: "parsed",
        parse: parseExportKind,
        brief: "Write the run for another tool",
        placeholder: "FORMAT",
        optional: true,
      },
      trace: {
        kind: "parsed",
        parse: String,
        brief: "Write the whole trace",
        placeholder: "FILE.jsonl.gz",
        optional: true,
      },
      twice: {
        kind: "boolean",
        brief: "Compare two runs, event by event",
        default: false,
        withNegated: false,
      },
      runLimit: {
        kind: "parsed",
        parse: parseTimeBudget,
        brief: "Time limit for your own code (60s)",
        placeholder: "TIME",
        optional: true,
      },
      strict: {
        kind: "boolean",
        brief: "Fail on any violation",
        default: false,
        withNegated: false,
      },
    },
    positional: {
      kind: "array",
      parameter: {
        ...file,
        brief: "Plan, trace, or scenario with --policy and --seed; then OUT",
      },
      minimum: 1,
      maximum: 2,
    },
  },
  loader: () => import("../commands/replay-command.ts"),
});
