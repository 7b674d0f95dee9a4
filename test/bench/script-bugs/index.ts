/**
 * Ten application bugs from public reports, each with a fixed twin. They were written before faults were placed at calls.
 * Answer a miss with a general mechanism, never by changing a test.
 */
import { parseArgs } from "node:util";
import { simulate, type SimulateOptions } from "../../../sim/cli/entries/index.ts";
import type { ApplicationBug } from "./application.ts";
import { COUNTER_BUGS } from "./counters.ts";
import { INVALIDATION_BUGS } from "./invalidation.ts";
import { LOCK_BUGS } from "./locks.ts";
import { SESSION_BUGS } from "./sessions.ts";

const BUGS = [...LOCK_BUGS, ...COUNTER_BUGS, ...SESSION_BUGS, ...INVALIDATION_BUGS];

/** The faults of `crash-restart`, `partition-heal` and `pause-primary` together. */
const SCENARIO: SimulateOptions["scenario"] = {
  name: "common-faults",
  story: "Nodes crash, pause and lose contact.",
  network: { latency: { kind: "lognormal", median: "2ms", p99: "20ms" } },
  faults: [
    { kind: "crash", count: "3..6", lasts: "200ms..2s" },
    { kind: "partition", shape: ["halves", "isolate-one", "one-way"], count: "2..4", lasts: "500ms..2500ms" },
    { kind: "pause", count: "3..6", lasts: "100ms..1500ms" },
  ],
};

export async function scriptBugFigures(print: (line: string) => void, args: string[]): Promise<void> {
  const text = { type: "string" } as const;
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: { "first-seed": text, seeds: text, scenario: text },
  });
  const seeds = Array.from(
    { length: Number(values.seeds ?? 20) },
    (_, i) => Number(values["first-seed"] ?? 1) + i,
  );
  const options: SimulateOptions = {
    policy: "paxos",
    scenario: values.scenario ?? SCENARIO,
    origin: { concurrency: 10, serviceTime: "10ms" },
    report: false,
    onUnchecked() {},
  };

  /** Only the test's own assertion counts as finding a bug, but any error of a fixed version is a false alarm. */
  async function failingSeeds(bug: ApplicationBug, isFixed: boolean): Promise<number[]> {
    const failing: number[] = [];
    for (const seed of seeds) {
      await simulate({ ...options, seed }, (sim) => bug.test(sim, isFixed)).catch(
        ({ name, message }: Error) => {
          if (name !== "AssertionError") print(`  seed ${seed}: ${message.split("\n")[0]}`);
          if (isFixed || name === "AssertionError") failing.push(seed);
        },
      );
    }
    return failing;
  }

  const bugs = BUGS.filter(({ name }) => positionals.length === 0 || positionals.includes(name));
  let [found, falseAlarms] = [0, 0];
  for (const bug of bugs) {
    const [broken, fixed] = [await failingSeeds(bug, false), await failingSeeds(bug, true)];
    if (broken.length > 0) found++;
    falseAlarms += fixed.length;
    print(
      `${bug.name.padEnd(28)} fails in ${broken.length} of ${seeds.length} seeds, its fix in ${fixed.join(", ") || "none"}  ${bug.source}`,
    );
  }
  print(`${found} of ${bugs.length} bugs found, ${falseAlarms} false alarms`);
}
