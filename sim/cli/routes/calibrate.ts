import { UNITS } from "../../experiments/real/calibrate/units.ts";
import { choice, EXIT_CODES, type FlagsOf, oneArgument, repeatable, type Route, text } from "../route.ts";

export const calibrate = {
  brief: "Measure this computer's latencies, or the CPU costs of policies",
  usage: ["[SCENARIO] [FLAGS]", "--cpu FILE [--policy POLICY]..."],
  intro: `Measures the network, the disk and the timers of this computer, and prints them
as the latency settings of a scenario. If you name a scenario, it prints that
scenario with the measured latencies.

--network and --disk read measured latencies from a table instead: CSV with a
column of delays, or with percentiles and their delays. Round-trip times (a
column named rtt or ping) are halved.

--cpu measures what the code of each policy costs on real servers, and writes
that to a file for studies. Then it compares predicted and real throughput in
other conditions, and notes the error in the file. It takes about a minute for
each policy, by default for all that give guarantees. Keep the computer idle.`,
  outro: `EXAMPLES
  cache-sim calibrate
  cache-sim calibrate partition-heal > here.yaml
  cache-sim calibrate partition-heal --network rtt.csv > there.yaml
  cache-sim run here.yaml --policy paxos
  cache-sim calibrate --cpu costs.json --policy abd --policy ./my-policy.ts

${EXIT_CODES}`,
  flags: {
    network: text("FILE", "Table of network delays"),
    disk: text("FILE", "Table of fsync latencies"),
    column: text("NAME", "Column of the delays"),
    unit: choice(UNITS, "Unit of the delays"),
    decimal: choice([".", ","], "Decimal mark"),
    cpu: text("FILE", "Write the CPU costs of policies"),
    policy: repeatable(text("POLICY", "Policy to measure, with --cpu")),
    folder: text("DIR", "Folder on the disk to measure"),
  },
  positional: oneArgument("SCENARIO", "Scenario file or name", { optional: true }),
} satisfies Route;

export type CalibrateFlags = FlagsOf<typeof calibrate>;
