import { buildCommand } from "@stricli/core";
import { UNITS } from "../../experiments/real/calibrate/units.ts";
import type { CalibrateFlags } from "../commands/calibrate-command.ts";
import type { CliContext } from "../context.ts";
import { EXIT_CODES, type HelpText } from "../help-text.ts";

export const calibrateHelp: HelpText = {
  intro: `Measures the network, the disk and the timers of this computer, and prints them
as the latency settings of a scenario. If you name a scenario, it prints that
scenario with the measured latencies.

--network and --disk read measured latencies from a table instead: CSV with a
column of delays, or with percentiles and their delays. Round-trip times (a
column named rtt or ping) are halved.`,
  outro: `EXAMPLES
  cache-sim calibrate
  cache-sim calibrate partition-heal > here.yaml
  cache-sim calibrate partition-heal --network rtt.csv > there.yaml
  cache-sim run here.yaml --policy paxos

${EXIT_CODES}`,
};

export const calibrate = buildCommand<CalibrateFlags, [string?], CliContext>({
  docs: {
    brief: "Measure this computer's latencies for a scenario",
    fullDescription: calibrateHelp.intro,
    customUsage: ["[SCENARIO] [FLAGS]"],
  },
  parameters: {
    flags: {
      network: {
        kind: "parsed",
        parse: String,
        brief: "Table of network delays",
        placeholder: "FILE",
        optional: true,
      },
      disk: {
        kind: "parsed",
        parse: String,
        brief: "Table of fsync latencies",
        placeholder: "FILE",
        optional: true,
      },
      column: {
        kind: "parsed",
        parse: String,
        brief: "Column of the delays",
        placeholder: "NAME",
        optional: true,
      },
      unit: { kind: "enum", values: UNITS, brief: "Unit of the delays", optional: true },
      decimal: { kind: "enum", values: [".", ","], brief: "Decimal mark", optional: true },
      folder: {
        kind: "parsed",
        parse: String,
        brief: "Folder on the disk to measure",
        placeholder: "DIR",
        optional: true,
      },
    },
    positional: {
      kind: "tuple",
      parameters: [
        { parse: String, placeholder: "SCENARIO", brief: "Scenario file or name", optional: true },
      ],
    },
  },
  loader: () => import("../commands/calibrate-command.ts"),
});
